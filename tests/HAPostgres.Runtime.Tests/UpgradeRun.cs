using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Planning;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>An upgrade from 17 to 18 in memory. patroni-a is the leader, and patroni-c keeps the old version.</summary>
internal static class UpgradeRun
{
    public const string Upgrade = "deploy --confirm orders";
    public const string Rollback = "deploy --rollback --confirm orders";
    public const string Finish = "deploy --finish --confirm orders";

    public static string Manifest(int version, string more = "") =>
        $$"""
            { {{more}} "name": "orders", "hosts": ["a", "b", "c"], "postgres": { "version": {{version}} },
              "backup": { "repositories": [{ "host": "c" }] } }
            """;

    public static string Verification(DateTimeOffset time, string ok = "true") =>
        $$"""{"ok": {{ok}}, "message": "", "recovered": "", "started": 1, "ended": {{time.ToUnixTimeSeconds()}}}""";

    /// <summary>A cluster of version 17 whose manifest specifies 18.</summary>
    public static async Task<InMemoryCluster> ReadyAsync(TimeProvider clock, string more = "")
    {
        InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest(17, more));
        // The backup has finished before its verification.
        cluster.Repository.Info = BackupCluster.Info.Replace("179603280", "176700000", StringComparison.Ordinal);
        cluster.Repository.Verified = Verification(clock.GetUtcNow());
        return SettlingAfterUpdates(cluster).Edit(18, more);
    }

    public static async Task<InMemoryCluster> UpgradedAsync(TimeProvider clock) =>
        SettlingAfterUpdates(await ClusterSnapshot.CloneAsync(clock, "upgraded", static async c =>
            {
                InMemoryCluster cluster = await ReadyAsync(c);
                await cluster.RunAsync(Upgrade);
                return cluster;
            }));

    private static InMemoryCluster SettlingAfterUpdates(InMemoryCluster cluster)
    {
        cluster.Swarm.AfterChange = (call, _) =>
        {
            if (call == "update")
                cluster.Settle();
        };
        return cluster;
    }

    /// <summary>The command was killed while pg_upgrade was running, and pg_upgrade has not ended.</summary>
    public static async Task<InMemoryCluster> ConvertingAsync(TimeProvider clock)
    {
        InMemoryCluster cluster = await ReadyAsync(clock);
        cluster.Upgrade.IsSlow = true;
        await OperationContractTests.KillAsync(cluster, Upgrade, step: 4);
        Assert.Equal(("stopped", true), (cluster.Upgrade.Phase, cluster.Upgrade.Disks["patroni-a"].Started));
        return cluster;
    }

    public static InMemoryCluster Edit(this InMemoryCluster cluster, int version, string more = "")
    {
        cluster.Open(Manifest(version, more)).Dispose();
        return cluster;
    }

    public static Task<CommandAnswer> RunAsync(this InMemoryCluster cluster, string line) => OperationCase.RunAsync(cluster, line);

    public static async Task FailsAsync(this InMemoryCluster cluster, string line, string words)
    {
        DeployException failure = await Assert.ThrowsAsync<DeployException>(() => cluster.RunAsync(line));
        Assert.True($"{failure.Message} {failure.Remedy}".Contains(words, StringComparison.Ordinal), $"{line}: {failure}");
    }

    /// <summary>Asserts that the command fails and changes nothing.</summary>
    public static async Task RefusesAsync(this InMemoryCluster cluster, string line, string words)
    {
        (string, string) before = (OperationContractTests.Picture(cluster), cluster.Upgrade.Phase);
        await cluster.FailsAsync(line, words);
        Assert.Equal(before, (OperationContractTests.Picture(cluster), cluster.Upgrade.Phase));
    }

    public static async Task<Plan> PlanAsync(InMemoryCluster cluster)
    {
        using CommandContext context = cluster.Open(cluster.Manifest);
        return await PlanCommand.MakeAsync(context, CancellationToken.None);
    }

    /// <param name="versions">The versions that have accepted writes, in order. All members must run the last one.</param>
    public static async Task AssertCompleteAsync(this InMemoryCluster cluster, params int[] versions)
    {
        cluster.Edit(versions[^1]).Settle();
        Assert.Empty(cluster.Upgrade.Violations);
        Assert.Equal(versions, cluster.Upgrade.Writers);
        Assert.Equal(CommandRun.Members, cluster.Patroni.Running);
        Assert.All(cluster.Upgrade.Disks.Values, d => Assert.Equal(versions[^1], d.Version));
        Assert.Equal((versions[^1], true), cluster.Upgrade.Stanza);
        Assert.False(cluster.Patroni.Paused);
        Assert.Empty(cluster.Poolers.Paused);
        // An unfinished upgrade would be listed as a change.
        Plan plan = await PlanAsync(cluster);
        Assert.Empty(plan.Changes);
        Assert.Empty(plan.Unseen);
    }
}
