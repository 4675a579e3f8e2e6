using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Membership;
using HAPostgres.Runtime.Rollout;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>Roles and databases that left the manifest, and are dropped only when that is asked for and their names are typed.</summary>
public class DropTests
{
    private static readonly string[] s_all = ["database app", "database hand", "database reports", "role app", "role report"];
    private static readonly string[] s_left = ["database app", "database hand", "role app"];

    private static readonly DeployOptions s_drop = new() { Drop = true, Data = new DataDeletion(false, ["report", "reports"]) };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void What_an_earlier_deployment_declared_is_dropped_and_nothing_else(bool afterAnother) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            if (afterAnother)
                await cluster.DeployAsync(InMemoryRun.Manifest);
            Assert.Equal(s_all, cluster.Catalog.RolesAndDatabases);
            await cluster.DeployAsync(InMemoryRun.Manifest, s_drop);
            Assert.Equal(s_left, cluster.Catalog.RolesAndDatabases);
            // Nothing is left to confirm.
            await cluster.DeployAsync(InMemoryRun.Manifest, new DeployOptions { Drop = true });
            Assert.Equal(s_left, cluster.Catalog.RolesAndDatabases);
        });

    [Fact]
    public void Each_name_is_typed_before_anything_is_changed() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            string before = cluster.Picture();
            DeployException refused = await Assert.ThrowsAsync<DeployException>(() =>
                cluster.DeployAsync(InMemoryRun.Manifest, s_drop with { Data = new DataDeletion(false, ["report"]) })
            );
            Assert.Equal(ExitCode.NotConfirmed, refused.ExitCode);
            Assert.Contains("database reports (12 MB)", refused.Message, StringComparison.Ordinal);
            Assert.Equal(before, cluster.Picture());
            Assert.Equal(s_all, cluster.Catalog.RolesAndDatabases);
        });

    [Fact]
    public void What_is_in_use_stays_until_the_next_run() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            cluster.Catalog.Use = "database reports has 2 sessions (report)";
            DeployException refused = await Assert.ThrowsAsync<DeployException>(() => cluster.DeployAsync(InMemoryRun.Manifest, s_drop));
            Assert.Contains(cluster.Catalog.Use, refused.Message, StringComparison.Ordinal);
            Assert.Equal(s_all, cluster.Catalog.RolesAndDatabases);
            cluster.Catalog.Use = "";
            await cluster.DeployAsync(InMemoryRun.Manifest, s_drop);
            Assert.Equal(s_left, cluster.Catalog.RolesAndDatabases);
        });

    [Fact]
    public void A_rollback_drops_nothing() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            await cluster.RefusesAsync(ExitCode.BadUsage, "--rollback", DeployCommand.Definition, "--rollback", "--drop");
        });

    [Theory, InlineData(true), InlineData(false)]
    [Trait("Category", "Slow")]
    public void After_every_change_the_next_run_finishes_it(bool killed)
    {
        List<string> changes = [];
        Run(null);
        int[] steps = Interruption.Points(changes);
        foreach (int step in LongTests.Sample(steps, few: 3))
            Run(new Interruption(step, killed));

        void Run(Interruption? interruption) =>
            VirtualTime.Run(async clock =>
            {
                using InMemoryCluster cluster = await UpAsync(clock);
                List<string> made = cluster.Record();
                if (interruption is not null)
                    await interruption.RunAsync(cluster, cancel => cluster.DeployUntilAsync(InMemoryRun.Manifest, s_drop, cancel));
                await cluster.DeployAsync(InMemoryRun.Manifest, s_drop);
                changes = interruption is null ? made : changes;
                Assert.Equal(s_left, cluster.Catalog.RolesAndDatabases);
            });
    }

    private static async Task<InMemoryCluster> UpAsync(TimeProvider clock)
    {
        InMemoryCluster cluster = await CommandRun.UpAsync(clock, InMemoryRun.MoreObjects);
        cluster.Catalog.RolesAndDatabases.Add("database hand");
        return cluster;
    }
}
