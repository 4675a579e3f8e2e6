using System.Text.RegularExpressions;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Workflows.Setup;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>A deployment for a cluster of which one certificate ends soon.</summary>
public class DueCertificateTests
{
    [Theory, InlineData("pgbouncer", Effect.Restart, 1), InlineData("patroni", Effect.Switchover, 2)]
    public void It_is_renewed_before_the_rolling_update_as_the_plan_says(string pair, Effect effect, int timeline) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = new(clock, "a", "b", "c");
            string tls = await UpAsync(cluster, pair, days: 29);
            string other = File.ReadAllText($"{tls}/etcd.crt");
            Change change = Assert.Single((await PlanAsync(cluster)).Changes);
            Assert.Equal((Subject.Secret, $"{pair}.crt", effect), (change.Subject, change.Name, change.Effect));
            using TrustWatch watch = new(cluster);

            (string planned, string done) = await cluster.PlanAndDeployAsync(InMemoryRun.Reloads, new());

            Assert.Equal(planned, done);
            Assert.StartsWith($"renew certificates: {pair}.crt expires on ", done.Split('\n')[0], StringComparison.Ordinal);
            watch.AssertNobodyDistrusted();
            Assert.Equal(timeline, cluster.Patroni.Timeline);
            Assert.Equal(other, File.ReadAllText($"{tls}/etcd.crt"));
            Assert.All((await cluster.RunAsync(CertsCommand.Definition)).Json.EnumerateArray(), static c =>
                Assert.False(c.GetProperty("due").GetBoolean())
            );
        });

    [Fact]
    public void The_renewal_and_its_restarts_are_steps_of_the_deployment() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = new(clock, "a", "b", "c");
            await UpAsync(cluster, "pgbouncer", days: 29);
            await cluster.SetupAsync(InMemoryRun.Reloads);

            CommandAnswer answer = await cluster.RunAsync(DeployCommand.Definition, "--yes");

            Assert.Equal(
                [
                    "step 1 of 5: renew certificates",
                    "step 2 of 5: store the",
                    "step 3 of 5: apply settings",
                    "step 4 of 5: restart pgbouncer",
                    "step 5 of 5: complete the",
                ],
                Regex.Matches(answer.Said, @"step [\d.]+ of [\d.]+: \w+ \w+").Select(static m => m.Value)
            );
        });

    [Theory]
    [InlineData(7300, "", false)]
    [InlineData(29, "without the authority's key", true)]
    [InlineData(29, "with another authority", true)]
    public void It_stays_where_there_is_time_or_this_machine_cannot_sign(int days, string machine, bool warns) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = new(clock, "a", "b", "c");
            string tls = await UpAsync(cluster, "pgbouncer", days);
            if (machine == "without the authority's key")
                File.Delete($"{tls}/ca.key");
            if (machine == "with another authority")
            {
                Directory.Delete(tls, recursive: true);
                new Certificates(tls, RenderedManifest.Of(cluster.Manifest).Topology).Complete([], []);
            }

            CommandAnswer answer = await cluster.RunAsync(DeployCommand.Definition, "--yes");

            Assert.Empty(answer.Json.GetProperty("steps").EnumerateArray());
            Assert.Equal(warns, answer.Said.Contains("'certs renew'", StringComparison.Ordinal));
        });

    [Fact]
    public void One_that_another_operator_has_renewed_stays_and_one_that_was_not_read_is_named() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = new(clock, "a", "b", "c");
            string file = $"{await UpAsync(cluster, "pgbouncer", days: 29)}/pgbouncer.crt";
            string earlier = File.ReadAllText(file);
            await cluster.RunAsync(CertsCommand.Definition, "renew", "pgbouncer", "--yes");
            File.WriteAllText(file, earlier);
            Assert.Empty((await PlanAsync(cluster)).Changes);
            cluster.ForgetCertificates();
            cluster.Refuse("certificates");
            Assert.StartsWith("certificate expiration", Assert.Single((await PlanAsync(cluster)).Unseen), StringComparison.Ordinal);
        });

    [Fact]
    public void With_the_key_of_another_authority_a_deployment_leaves_it_as_it_is() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = new(clock, "a", "b", "c");
            string tls = await UpAsync(cluster, "pgbouncer", days: 29);
            File.Copy($"{tls}/haproxy.key", $"{tls}/ca.key", overwrite: true);

            Assert.Equal(("", ""), await cluster.PlanAndDeployAsync(InMemoryRun.Manifest, new()));
        });

    [Theory]
    [InlineData("create secret orders_pgbouncer.crt_v1.2")]
    [InlineData("update orders_pgbouncer")]
    public void A_deployment_that_is_interrupted_in_it_is_finished_by_the_next(string after) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = new(clock, "a", "b", "c");
            string tls = await UpAsync(cluster, "pgbouncer", days: 29);
            await cluster.InterruptAsync(InMemoryRun.Manifest, after);

            (string planned, string done) = await cluster.PlanAndDeployAsync(InMemoryRun.Manifest, new());

            Assert.Equal(planned, done);
            Assert.False(Directory.Exists($"{tls}/next"));
            Assert.Equal(
                File.ReadAllText($"{tls}/pgbouncer.crt"),
                TrustWatch.Mounted(cluster).First(static m => m.Service == "orders_pgbouncer").Files["pgbouncer.crt"]
            );
            Assert.Empty((await PlanAsync(cluster)).Changes);
        });

    private static async Task<Plan> PlanAsync(InMemoryCluster cluster)
    {
        using CommandContext context = cluster.Open(cluster.Manifest);
        return await PlanCommand.MakeAsync(context, CancellationToken.None);
    }

    /// <returns>The directory of the certificates.</returns>
    private static async Task<string> UpAsync(InMemoryCluster cluster, string pair, int days)
    {
        using CommandContext context = cluster.Open(InMemoryRun.Manifest);
        string tls = context.Secrets.TlsDirectory;
        new Certificates(tls, context.Topology).Complete([pair], []);
        CertificateEnd.Set(tls, pair, days);
        await cluster.SetupAsync(InMemoryRun.Manifest);
        await cluster.DeployAsync(InMemoryRun.Manifest);
        return tls;
    }
}
