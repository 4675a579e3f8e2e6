using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using Xunit;
using static HAPostgres.Runtime.Tests.StandbyCluster;

namespace HAPostgres.Runtime.Tests;

/// <summary>Standby clusters after a restore has changed the history of the cluster that they follow.</summary>
public class StandbyHistoryTests
{
    /// <summary>
    /// Of a cluster that was restored to an earlier time than this one, its standby cluster, has: its WAL ends at 0/3000000.
    /// </summary>
    private static readonly long[] s_restored = [0x2000000, 0x2000100];

    [Theory]
    [InlineData(Manifest, false)]
    [InlineData(Manifest, true)]
    [InlineData(FromBucket, false)]
    public void After_a_restore_of_the_other_cluster_a_standby_cluster_is_not_promoted_before_it_has_copied_it(
        string manifest,
        bool demoted
    ) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock, manifest);
            (cluster.Upstream.History, cluster.Upstream.IsStandby) = (s_restored, demoted);
            DeployException refused = await cluster.RefusesAsync(
                ExitCode.Failed,
                "0/3000000 on timeline 1, but timeline 3 of orders forked at 0/2000000",
                PromoteCommand.Definition,
                "--confirm",
                "orders"
            );
            Assert.Contains("'demote --discard-writes' for orders-dr", refused.Remedy, StringComparison.Ordinal);
            Assert.True(cluster.Patroni.IsStandby);

            await cluster.RefusesAsync(ExitCode.Failed, "forked at 0/2000000", DemoteCommand.Definition, "--yes");
            await cluster.RefusesAsync(ExitCode.NotConfirmed, "renamed and kept", DemoteCommand.Definition, "--discard-writes", "--yes");
            Assert.Empty(cluster.Repository.Done);
            await cluster.RunAsync(DemoteCommand.Definition, "--discard-writes", "--confirm", "orders-dr");
            Assert.Equal(["aside a", "aside b", "aside c"], cluster.Repository.Done.Order());
            Assert.Equal(CommandRun.Members, cluster.Patroni.Running);
            Assert.True(cluster.Patroni.IsStandby);
        });

    [Fact]
    public void Data_is_not_put_aside_while_there_is_none_to_copy() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            cluster.Upstream.Silence = "timeout expired";
            await cluster.RefusesAsync(
                ExitCode.PreconditionMissing,
                "orders could not be read (timeout expired)",
                DemoteCommand.Definition,
                "--discard-writes",
                "--confirm",
                "orders-dr"
            );
            Assert.Empty(cluster.Repository.Done);
        });

    [Fact]
    public void Data_that_is_in_order_is_not_copied_anew() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            CommandAnswer answer = await cluster.RunAsync(DemoteCommand.Definition, "--discard-writes", "--confirm", "orders-dr");
            Assert.Equal("orders", answer.Text("follows"));
            Assert.Empty(cluster.Repository.Done);
        });

    /// <summary>Its standby cluster has more WAL, and lacks all that was written since the restore.</summary>
    [Fact]
    public void A_restored_cluster_is_not_handed_over_to_a_standby_cluster_that_stayed_on_the_timeline_before() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await PrimaryAsync(clock);
            (cluster.Upstream.IsStandby, cluster.Upstream.Ahead, cluster.Upstream.OwnHistory) = (true, 1 << 20, s_restored);
            string before = cluster.Picture();
            DeployException refused = await cluster.RefusesAsync(
                ExitCode.Failed,
                "orders has diverged from orders-dr",
                DemoteCommand.Definition,
                "--yes"
            );
            Assert.Contains("'demote --discard-writes' for orders ", refused.Remedy, StringComparison.Ordinal);
            Assert.Equal(before, cluster.Picture());
        });

    /// <summary>As where it is promoted by hand while the leader here is stopped.</summary>
    [LongFact]
    public void A_cluster_whose_successor_leaves_its_history_meanwhile_leads_as_before() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await PrimaryAsync(clock);
            cluster.Upstream.IsStandby = true;
            cluster.Swarm.AfterChange += (call, name) =>
            {
                if ($"{call} {name}" == "update orders-dr_patroni-b")
                    (cluster.Upstream.History, cluster.Upstream.Ahead) = ([0x2F00000], 4096);
            };
            await cluster.RefusesAsync(ExitCode.TimedOut, "timeline 2", DemoteCommand.Definition, "--yes");
            cluster.Settle();
            Assert.False(cluster.Patroni.IsStandby);
        });
}
