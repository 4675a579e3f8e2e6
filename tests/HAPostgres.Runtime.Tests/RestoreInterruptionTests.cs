using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Workflows.Restore;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>A restore is interrupted after each of its changes, and no member ever runs with data that the restore has replaced.</summary>
[Trait("Category", "Slow")]
public class RestoreInterruptionTests
{
    private static readonly string[] s_restore = ["--name", "P", "--confirm", "orders"];
    private static readonly string[] s_abandon = ["--abandon", "--confirm", "orders"];

    [Theory, InlineData(false), InlineData(true)]
    public void An_interrupted_restore_is_finished_by_the_next_run(bool killed) =>
        AfterEachChange(s_restore, killed, async (cluster, data) =>
        {
            await ScaleManuallyAsync(cluster);
            // Without a target, so that only the record can supply it.
            await cluster.RunAsync(RestoreCommand.Definition, await RecordAsync(cluster) is null ? s_restore : ["--confirm", "orders"]);
            Assert.Equal(["P", "copy", "copy"], data.Values);
        });

    [Fact]
    public void An_interrupted_restore_is_abandoned_unless_the_restored_member_may_have_started() =>
        AfterEachChange(s_restore, killed: true, static async (cluster, data) =>
        {
            if (await RecordAsync(cluster) is true)
            {
                await cluster.RunAsync(RestoreCommand.Definition, s_abandon);
                Assert.Equal(["old", "old", "old"], data.Values);
                Assert.Empty(cluster.Etcd!.DeletedKeys);
                return;
            }
            await cluster.RefusesAsync(ExitCode.Failed, "cannot be abandoned", RestoreCommand.Definition, s_abandon);
            await cluster.RunAsync(RestoreCommand.Definition, s_restore);
        });

    [Fact]
    public void An_interrupted_abandon_is_finished_by_the_next_run() =>
        AfterEachChange(
            s_abandon,
            killed: true,
            static async (cluster, data) =>
            {
                await ScaleManuallyAsync(cluster);
                await cluster.RunAsync(RestoreCommand.Definition, s_abandon);
                Assert.Equal(["old", "old", "old"], data.Values);
            },
            prepare: static cluster => UnfinishedRestoreTests.KillAsync(cluster, "create orders-restore-")
        );

    /// <param name="then">Runs after the interruption, with the data that each host has.</param>
    private static void AfterEachChange(
        string[] arguments,
        bool killed,
        Func<InMemoryCluster, SortedDictionary<string, string>, Task> then,
        Func<InMemoryCluster, Task>? prepare = null
    )
    {
        List<string> changes = [];
        Run(
            async (cluster, _) =>
            {
                List<string> made = cluster.Record();
                await cluster.RunAsync(RestoreCommand.Definition, arguments);
                changes.AddRange(made);
            }
        );
        // From the creation of the first record until before the creation of the last.
        int first = changes.FindIndex(IsRecord),
            last = changes.FindLastIndex(IsRecord);
        int[] steps = [.. Interruption.Points(changes.Take(last)).Where(i => i >= first)];
        Assert.True(steps.Length >= 5, string.Join('\n', changes));
        foreach (int step in LongTests.Sample(steps, few: 3))
        {
            TestContext.Current.TestOutputHelper!.WriteLine($"after {changes[step]}");
            Run(
                async (cluster, data) =>
                {
                    await new Interruption(step, killed).RunAsync(cluster, cancel =>
                        cluster.RunUntilAsync(RestoreCommand.Definition, arguments, cancel)
                    );
                    await then(cluster, data);
                }
            );
        }

        static bool IsRecord(string change) =>
            change.StartsWith("create", StringComparison.Ordinal) && change.Contains(" orders_journal_", StringComparison.Ordinal);

        void Run(Func<InMemoryCluster, SortedDictionary<string, string>, Task> test) =>
            VirtualTime.Run(async clock =>
            {
                using InMemoryCluster cluster = await BackupCluster.UpAsync(clock);
                SortedDictionary<string, string> data = WatchData(cluster);
                if (prepare is not null)
                    await prepare(cluster);
                await test(cluster, data);
                cluster.Settle();
                Assert.Equal(CommandRun.Members, cluster.Patroni.Running);
                Assert.Null(await RecordAsync(cluster));
                using CommandContext context = cluster.Open(cluster.Manifest);
                Assert.Empty((await PlanCommand.MakeAsync(context, CancellationToken.None)).Changes);
            });
    }

    /// <summary>Tracks the data of each host, and fails if a member runs with old data while restored data is in place.</summary>
    private static SortedDictionary<string, string> WatchData(InMemoryCluster cluster)
    {
        SortedDictionary<string, string> data = new(StringComparer.Ordinal)
        {
            ["a"] = "old",
            ["b"] = "old",
            ["c"] = "old",
        };
        cluster.Repository.During = job =>
        {
            string host = cluster.Swarm.InspectNode(job.NodeId!).Description!.Hostname!;
            Assert.False(cluster.Swarm.HasContainer($"orders_patroni-{host}"), $"{job.Purpose} runs while the member on {host} does");
            data[host] = job.Purpose switch
            {
                "restore" => ((Recovery.RestoreData)job.Request!).Route.Target,
                "aside" => "copy",
                _ => "old",
            };
        };
        cluster.Swarm.AfterChange = (call, name) =>
            Assert.False(
                data.Values.Any(static d => d != "old")
                    && data.Any(d => d.Value == "old" && cluster.Swarm.HasContainer($"orders_patroni-{d.Key}")),
                $"a member runs with old data after {call} {name}"
            );
        return data;
    }

    private static async Task ScaleManuallyAsync(InMemoryCluster cluster)
    {
        using CommandContext context = cluster.Open(cluster.Manifest);
        foreach (string member in CommandRun.Members)
            await ServiceScale.SetAsync(context, $"orders_{member}", 1, CancellationToken.None);
    }

    /// <returns>Whether the unfinished restore can be abandoned; null if there is none.</returns>
    private static async Task<bool?> RecordAsync(InMemoryCluster cluster)
    {
        using CommandContext context = cluster.Open(cluster.Manifest);
        return UnfinishedRestore
            .Of(await UnfinishedOperation.FindAsync(context, OperationKind.Restore, CancellationToken.None))
            ?.CanAbandon;
    }
}
