using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Workflows.Rotation;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class ExpiredCertificateTests
{
    [Theory, InlineData("deploy", false), InlineData("deploy", true), InlineData("certs renew", false)]
    public void One_command_replaces_them_and_restarts_each_service_once(string command, bool withCa) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            string tls = await ExpireAsync(cluster, withCa),
                key = File.ReadAllText($"{tls}/ca.key");
            List<string> changes = cluster.Record();

            await RepairTests.RunAsync(cluster, command);

            await AssertValidAsync(cluster);
            Assert.Single(changes, "update orders_patroni-a");
            Assert.Empty(cluster.Poolers.Pauses);
            Assert.Equal(key, File.ReadAllText($"{tls}/ca.key"));
        });

    [Fact]
    public void Start_replaces_certificates_that_expired_while_the_cluster_was_stopped() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            await cluster.StopUntilAsync(CancellationToken.None);
            await ExpireAsync(cluster, withCa: false);

            await RepairTests.FollowAdviceAsync(cluster, "expired on", "start");

            await AssertValidAsync(cluster);
            Assert.NotNull(cluster.Patroni.Leader);
        });

    [Fact]
    public void Without_the_key_only_a_CA_rotation_creates_a_new_CA() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            string tls = await ExpireAsync(cluster, withCa: false);
            File.Delete($"{tls}/ca.key");
            string before = cluster.Picture();

            DeployException refused = await cluster.RefusesAsync(
                ExitCode.PreconditionMissing,
                "expired",
                DeployCommand.Definition,
                "--yes"
            );
            Assert.Contains("'certs rotate-ca'", refused.Remedy, StringComparison.Ordinal);
            Assert.Equal(before, cluster.Picture());

            await RepairTests.RunAsync(cluster, "certs rotate-ca");
            await AssertValidAsync(cluster);
            Assert.True(File.Exists($"{tls}/ca.key"));
        });

    [Fact]
    public void A_plan_and_a_dry_run_show_the_repair_and_change_nothing() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            await ExpireAsync(cluster, withCa: false);
            string before = cluster.Picture();
            using CommandContext context = cluster.Open(cluster.Manifest);

            Assert.Contains((await PlanCommand.MakeAsync(context, CancellationToken.None)).Changes, static c => c.Name == "certificates");
            await cluster.RefusesAsync(ExitCode.ChangesPending, "after this repair", DeployCommand.Definition, "--dry-run");

            Assert.Equal(before, cluster.Picture());
        });

    [Theory]
    [InlineData("create secret orders_patroni.crt_v1.3")]
    [InlineData("create secret orders_ca.crt_v1.3")]
    [InlineData("update orders_etcd-b")]
    public void An_interrupted_repair_is_finished_by_the_next_deployment(string after) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            await ExpireAsync(cluster, withCa: true);
            await cluster.InterruptAsync(cluster.Manifest, after);

            await cluster.DeployAsync(cluster.Manifest);

            await AssertValidAsync(cluster);
            Assert.Empty(cluster.Poolers.Pauses);
        });

    [Fact]
    public void A_deployment_extends_one_year_certificates_without_downtime() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            await ExpireAsync(cluster, withCa: false, days: 364);
            using TrustWatch watch = new(cluster);
            int failovers = cluster.Patroni.Failovers;

            await cluster.DeployAsync(cluster.Manifest);

            await AssertValidAsync(cluster);
            watch.AssertNobodyDistrusted();
            Assert.Equal(failovers, cluster.Patroni.Failovers);
            Assert.Equal(("", ""), await cluster.PlanAndDeployAsync(cluster.Manifest, new()));
        });

    private static async Task AssertValidAsync(InMemoryCluster cluster)
    {
        using CommandContext context = cluster.Open(cluster.Manifest);
        IReadOnlyList<ClusterCertificate> all = await CertificateProbe.ReadAsync(context, CancellationToken.None);
        string ca = Assert.Single(Authorities.ReadLocal(context).Keys);
        Assert.True(all.Min(static c => c.Ends) > DateTimeOffset.UtcNow.AddYears(19));
        Assert.All(all, c => Assert.Equal(ca, c.SignedBy ?? c.Key));
    }

    private static async Task<string> ExpireAsync(InMemoryCluster cluster, bool withCa, int days = -1)
    {
        using CommandContext context = cluster.Open(cluster.Manifest);
        string tls = context.Secrets.TlsDirectory;
        await CertificateEnd.DeployAsync(context.Swarm, context.Topology, tls, withCa, _ => DateTimeOffset.UtcNow.AddDays(days));
        cluster.Settle();
        return tls;
    }
}
