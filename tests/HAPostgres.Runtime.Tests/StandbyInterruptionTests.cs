using HAPostgres.InMemory;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Hosts;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>An interrupted demotion or promotion can be finished or abandoned, and never leaves two writable clusters.</summary>
public class StandbyInterruptionTests
{
    [Theory, Trait("Category", "Slow")]
    [InlineData("promote"), InlineData("hand over"), InlineData("rewind"), InlineData("copy")]
    public void A_role_change_that_is_killed_after_any_change_is_finished_by_the_next_run(string change)
    {
        CommandDefinition command = change == "promote" ? PromoteCommand.Definition : DemoteCommand.Definition;
        string[] arguments = change is "rewind" or "copy" ? ["--discard-writes", "--confirm", "orders-dr"] : ["--yes"];
        List<string> changes = Run(null);
        int first = changes.FindIndex(static c => c.Contains("_journal_", StringComparison.Ordinal));
        int[] steps = [.. Interruption.Points(changes).Where(i => i >= first && changes[i].Split(' ')[0] is not "remove")];
        foreach (int step in LongTests.Sample(steps, few: 3))
            Run(new(step, Killed: true));

        List<string> Run(Interruption? interruption)
        {
            List<string> made = [];
            VirtualTime.Run(async clock =>
            {
                using InMemoryCluster cluster = await (
                    change is "promote" or "copy" ? StandbyCluster.UpAsync(clock) : StandbyCluster.PrimaryAsync(clock)
                );
                cluster.Upstream.IsStandby = change is "promote" or "hand over";
                cluster.Upstream.OwnHistory = [0x1000000];
                cluster.Upstream.History = change == "copy" ? [0x1000000, 0x2000000] : cluster.Upstream.OwnHistory;
                if (interruption is not null)
                    await interruption.RunAsync(cluster, cancel => cluster.RunUntilAsync(command, arguments, cancel));
                CommandAnswer planned = await cluster.RunAsync(command, [.. arguments, "--dry-run"]);
                made = cluster.Record();
                CommandAnswer done = await cluster.RunAsync(command, arguments);
                Assert.Equal($"{planned.Json.GetProperty("steps")}", $"{done.Json.GetProperty("steps")}");
                await AssertFinishedAsync(cluster, standby: change != "promote");
            });
            return made;
        }
    }

    [Fact]
    public void A_demotion_is_abandoned_while_the_other_cluster_is_a_standby() =>
        Stopped(static async cluster =>
        {
            await cluster.RunAsync(DemoteCommand.Definition, "--abandon");
            await AssertFinishedAsync(cluster, standby: false);
            await cluster.RefusesAsync(ExitCode.PreconditionMissing, "no unfinished demotion", DemoteCommand.Definition, "--abandon");
        });

    [LongFact]
    public void If_the_other_cluster_is_unreachable_the_members_start_only_after_a_typed_confirmation() =>
        Stopped(static async cluster =>
        {
            cluster.Upstream.Silence = "timeout expired";
            await cluster.RefusesAsync(ExitCode.TimedOut, "timeout expired", DemoteCommand.Definition, "--yes");
            await cluster.RefusesAsync(ExitCode.NotConfirmed, "If it was promoted", DemoteCommand.Definition, "--abandon", "--yes");
            cluster.Settle();
            Assert.Empty(cluster.Patroni.Running);
            await cluster.RunAsync(DemoteCommand.Definition, "--abandon", "--confirm", "orders-dr");
            await AssertFinishedAsync(cluster, standby: false);
        });

    [Fact]
    public void If_the_other_cluster_was_promoted_the_members_start_only_as_standbys() =>
        Stopped(static async cluster =>
        {
            (cluster.Upstream.IsStandby, cluster.Upstream.History) = (false, [0x2F00000]);
            cluster.Swarm.AfterChange += (_, _) =>
                Assert.True(cluster.Patroni.IsStandby || !CommandRun.Members.Any(m => cluster.Swarm.HasContainer($"orders-dr_{m}")));
            await ScaleAsync(cluster, 1);
            await cluster.RefusesAsync(ExitCode.TimedOut, "diverged", DemoteCommand.Definition, "--yes");
            await cluster.RefusesAsync(ExitCode.Failed, "split-brain", DemoteCommand.Definition, "--abandon", "--confirm", "orders-dr");
            await cluster.RefusesAsync(ExitCode.NotConfirmed, "will be deleted", DemoteCommand.Definition, "--discard-writes", "--yes");
            await cluster.RunAsync(DemoteCommand.Definition, "--discard-writes", "--confirm", "orders-dr");
            await AssertFinishedAsync(cluster, standby: true);
        });

    /// <summary>That release scaled the members to 0 and recorded nothing.</summary>
    [Fact]
    public void A_demotion_that_c8723b09_left_unfinished_is_completed_after_a_deployment() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await StandbyCluster.PrimaryAsync(clock);
            cluster.Upstream.IsStandby = true;
            await ScaleAsync(cluster, 0);
            await cluster.RunAsync(DeployCommand.Definition, "--yes", "--maintenance-unseen");
            await cluster.RunAsync(DemoteCommand.Definition, "--yes");
            await AssertFinishedAsync(cluster, standby: true);
        });

    /// <summary>Kills a demotion after it has stopped all members.</summary>
    private static void Stopped(Func<InMemoryCluster, Task> test) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await StandbyCluster.PrimaryAsync(clock);
            cluster.Upstream.IsStandby = true;
            cluster.Once(before: false, "orders-dr-last-position-", () =>
                cluster.Swarm.BeforeChange = static (_, _) => throw new HttpRequestException("Connection refused")
            );
            await Assert.ThrowsAsync<HttpRequestException>(() => cluster.RunAsync(DemoteCommand.Definition, "--yes"));
            cluster.Swarm.BeforeChange = static (_, _) => { };
            await test(cluster);
        });

    private static async Task ScaleAsync(InMemoryCluster cluster, ulong replicas)
    {
        using CommandContext context = cluster.Open(cluster.Manifest);
        foreach (string member in CommandRun.Members)
            await ServiceScale.SetAsync(context, $"orders-dr_{member}", replicas, CancellationToken.None);
        cluster.Settle();
    }

    private static async Task AssertFinishedAsync(InMemoryCluster cluster, bool standby)
    {
        cluster.Settle();
        Assert.Equal(standby, cluster.Patroni.IsStandby);
        Assert.Equal(CommandRun.Members, cluster.Patroni.Running);
        using CommandContext context = cluster.Open(cluster.Manifest);
        Assert.Empty(await UnfinishedOperation.ReadAsync(context, CancellationToken.None));
    }
}
