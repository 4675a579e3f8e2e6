using System.Security.Cryptography.X509Certificates;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>Edits of the names that clients connect to, on a running cluster.</summary>
public class CertificateNameTests
{
    private const string Name = "db.example.com";

    private const string Balanced = $$"""
        { "name": "orders", "hosts": ["a", "b", "c"], "certificates": { "extraNames": ["{{Name}}", "192.0.2.10"] } }
        """;

    private const string Grown = """{ "name": "orders", "hosts": ["a", "b", "c", "added"], "etcd": { "members": ["a", "b", "c"] } }""";

    private static readonly string[] s_clientFacing = ["haproxy.crt", "pgbouncer.crt", "server.crt"];

    [Theory]
    [InlineData(InMemoryRun.Quorum, Balanced, "is not valid for")]
    [InlineData(Balanced, InMemoryRun.Quorum, "is still valid for")]
    public void An_edit_reissues_the_certificates_once_as_planned(string before, string after, string reason) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, before, "a", "b", "c");
            using TrustWatch watch = new(cluster);

            (string planned, string done) = await cluster.PlanAndDeployAsync(after, new());

            Assert.Equal(planned, done);
            Assert.Contains($"pgbouncer.crt {reason} {Name}, 192.0.2.10", done, StringComparison.Ordinal);
            Assert.Equal(after == Balanced ? s_clientFacing : [], ValidFor(cluster, Name));
            Assert.Equal(2, cluster.Patroni.Timeline);
            watch.AssertNobodyDistrusted();
            Assert.Equal(("", ""), await cluster.PlanAndDeployAsync(after, new()));
        });

    [Theory]
    [InlineData("create secret orders_pgbouncer.crt_v1.2")]
    [InlineData("update orders_haproxy")]
    public void An_interrupted_deployment_continues_with_the_same_certificates(string after) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Quorum, "a", "b", "c");
            List<string> changes = cluster.Record();
            await cluster.InterruptAsync(Balanced, after);

            await cluster.DeployAsync(Balanced);

            Assert.Equal(s_clientFacing, ValidFor(cluster, Name));
            Assert.DoesNotContain("create secret orders_pgbouncer.crt_v1.3", changes);
        });

    [Fact]
    public void An_added_host_is_added_to_the_certificates() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Quorum, "a", "b", "c", "d");
            await cluster.SetupAsync(Grown, ("added", "d"));

            await cluster.DeployAsync(Grown);

            Assert.Equal(s_clientFacing, ValidFor(cluster, "added"));
        });

    [Fact]
    public void A_lost_host_is_replaced_by_a_host_with_a_new_name() =>
        VirtualTime.Run(static async clock =>
        {
            const string Replaced = """{ "name": "orders", "hosts": ["a", "b", "added"] }""";
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Quorum, "a", "b", "c", "d");
            cluster.Swarm.SetState("c", "down");
            cluster.Settle();
            await cluster.SetupAsync(Replaced, ("added", "d"));

            await cluster.DeployAsync(Replaced, new() { RemoveMembers = true });

            Assert.Equal(s_clientFacing, ValidFor(cluster, "added"));
        });

    [Theory]
    [InlineData(Balanced, Name, true)]
    [InlineData(Grown, "added", false)]
    public void Without_the_ca_key_deploy_warns_and_a_later_deploy_adds_only_extra_names(string manifest, string name, bool added) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Quorum, "a", "b", "c", "d");
            await cluster.SetupAsync(manifest, manifest == Grown ? [("added", "d")] : []);
            using CommandContext context = cluster.Open(manifest);
            string key = context.Secrets.TlsFile("ca.key");
            File.Move(key, $"{key}.offline");

            CommandAnswer answer = await cluster.RunAsync(DeployCommand.Definition, "--yes");

            Assert.Contains($"pgbouncer.crt is not valid for {name}", answer.Said, StringComparison.Ordinal);
            Assert.Empty(ValidFor(cluster, name));
            File.Move($"{key}.offline", key);
            await cluster.DeployAsync(manifest);
            Assert.Equal(added ? s_clientFacing : [], ValidFor(cluster, name));
        });

    /// <summary>The certificates that are valid for the name in every service that mounts them.</summary>
    private static string[] ValidFor(InMemoryCluster cluster, string name) =>
        [
            .. cluster
                .Swarm.Services.SelectMany(s => cluster.Swarm.Objects.MountedBy(s.Spec!.TaskTemplate!.ContainerSpec!))
                .Where(static f => f.Key.EndsWith(".crt", StringComparison.Ordinal))
                .GroupBy(static f => f.Key, static f => f.Value)
                .Where(g => g.All(pem => Matches(pem, name)))
                .Select(static g => g.Key)
                .Order(StringComparer.Ordinal),
        ];

    private static bool Matches(string pem, string name)
    {
        using X509Certificate2 certificate = X509Certificate2.CreateFromPem(pem);
        return certificate.MatchesHostname(name);
    }
}
