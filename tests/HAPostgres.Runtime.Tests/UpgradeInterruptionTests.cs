using System.Text.RegularExpressions;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using Xunit;
using static HAPostgres.Runtime.Tests.UpgradeRun;

namespace HAPostgres.Runtime.Tests;

/// <summary>Kills an upgrade, its rollback and its finish after each checkpoint, job and service update.</summary>
[Trait("Category", "Slow")]
public class UpgradeInterruptionTests
{
    [Fact]
    public void A_killed_upgrade_is_resumed_or_rolled_back() =>
        AfterEachChange(
            static clock => ReadyAsync(clock),
            Upgrade,
            static async cluster =>
            {
                await cluster.RunAsync(Upgrade);
                Assert.Contains("extensions", cluster.Upgrade.Done);
                Assert.Contains("analyze", cluster.Upgrade.Done);
                Assert.Equal((18, true), cluster.Upgrade.Stanza);
                await cluster.RunAsync(Finish);
                await cluster.AssertCompleteAsync(17, 18);
            },
            static async cluster =>
            {
                bool committed = cluster.Upgrade.Phase == "committed";
                if (committed)
                    await cluster.FailsAsync("deploy --rollback", "not confirmed");
                await cluster.RunAsync(committed ? Rollback : "deploy --rollback");
                await cluster.AssertCompleteAsync(committed ? [17, 18, 17] : [17]);
            }
        );

    [LongTheory, InlineData(1, "prepared"), InlineData(2, "paused")]
    public void A_release_with_other_images_completes_a_killed_upgrade(int step, string phase) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await ReadyAsync(clock, """ "images": { "tag": "earlier" }, """);
            await OperationContractTests.KillAsync(cluster, Upgrade, step);
            Assert.Equal(phase, cluster.Upgrade.Phase);

            await cluster.Edit(18).RunAsync(Upgrade);
            await cluster.RunAsync(Finish);

            await cluster.AssertCompleteAsync(17, 18);
        });

    [LongTheory, InlineData(false), InlineData(true)]
    public void A_killed_rollback_is_resumed_and_cannot_be_finished(bool committed) =>
        AfterEachChange(committed ? UpgradedAsync : ConvertingAsync, Rollback, async cluster =>
        {
            await cluster.FailsAsync(Finish, "cannot run");
            if (cluster.Upgrade.Phase == "rolled-back")
                await cluster.FailsAsync(Upgrade, "continue the rollback");
            await cluster.RunAsync(Rollback);
            await cluster.AssertCompleteAsync(committed ? [17, 18, 17] : [17]);
        });

    [LongFact]
    public void A_killed_finish_is_resumed_and_cannot_be_rolled_back() => AfterEachChange(UpgradedAsync, Finish, static async cluster =>
        {
            await cluster.FailsAsync(Rollback, "Run 'deploy --finish' to continue");
            await cluster.RunAsync(Finish);
            await cluster.AssertCompleteAsync(17, 18);
        });

    private static void AfterEachChange(
        Func<TimeProvider, Task<InMemoryCluster>> prepare,
        string line,
        params Func<InMemoryCluster, Task>[] continuations
    )
    {
        string[] arguments = [.. line.Split(' ')[1..], "--yes"];
        List<string> changes = [];
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await prepare(clock);
            changes = cluster.Record();
            await cluster.RunAsync(DeployCommand.Definition, arguments);
        });
        const string Checkpoint = "^create.* orders_journal_";
        const string Job = "^create orders-(upgrade|stanza|first-backup)-";
        int first = changes.FindIndex(static c => Regex.IsMatch(c, Checkpoint));
        int last = changes.FindLastIndex(static c => Regex.IsMatch(c, Job));
        int[] steps =
        [
            .. Enumerable
                .Range(first, last - first + 1)
                .Where(i => Regex.IsMatch(changes[i], $"{Checkpoint}|{Job}|^update orders_| orders_record_")),
        ];
        Assert.True(steps.Length >= 8, string.Join('\n', changes));
        foreach (int step in LongTests.Sample(steps, few: 1))
        {
            foreach (Func<InMemoryCluster, Task> continuation in continuations)
                VirtualTime.Run(async clock =>
                {
                    TestContext.Current.TestOutputHelper!.WriteLine($"killed after change {step}: {changes[step]}");
                    using InMemoryCluster cluster = await prepare(clock);
                    await new Interruption(step, Killed: true).RunAsync(cluster, cancel =>
                        cluster.RunUntilAsync(DeployCommand.Definition, arguments, cancel)
                    );
                    await continuation(cluster);
                    Assert.DoesNotContain(cluster.Upgrade.Disks, static d => d.Value.HasPrograms);
                });
        }
    }
}
