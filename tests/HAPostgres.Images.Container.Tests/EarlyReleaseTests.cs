using static HAPostgres.Images.Tests.ElectionCluster;
using static HAPostgres.Images.Tests.MemberContainers;
using static HAPostgres.Images.Tests.ReleaseScenario;

namespace HAPostgres.Images.Tests;

/// <summary>When the replicas replace a silent leader, and when they wait for its lease.</summary>
public class EarlyReleaseTests
{
    [Fact]
    public async Task A_partitioned_leader_stops_and_is_replaced()
    {
        (ReleaseScenario scenario, int leader, int first, int second) = await Begin();
        await using ReleaseScenario _ = scenario;
        await scenario.Insert(leader);

        await scenario.Network.Cut(leader, first, second, EtcdHost);

        await AssertReplaced(scenario, leader);
        await scenario.UntilDemoted(leader);
    }

    [LongFact]
    public async Task A_leader_that_reaches_only_etcd_steps_down_and_rejoins()
    {
        (ReleaseScenario scenario, int leader, int first, int second) = await Begin();
        await using ReleaseScenario _ = scenario;
        await scenario.Insert(leader);

        await scenario.Network.Cut(leader, first, second);

        int successor = await AssertReplaced(scenario, leader);
        await scenario.UntilDemoted(leader);
        await scenario.Network.Join(leader, first, second);
        Assert.Equal(successor, await scenario.Cluster.UntilHealthy());
    }

    [LongFact]
    public async Task A_frozen_leader_is_replaced_and_a_killed_successor_only_after_the_marker_has_ended()
    {
        (ReleaseScenario scenario, int leader, int first, int second) = await Begin();
        await using ReleaseScenario _ = scenario;
        await scenario.Insert(leader);
        await ToolImage.Docker("pause", scenario.Cluster[leader]);
        int successor = await AssertReplaced(scenario, leader);
        await ToolImage.Docker("unpause", scenario.Cluster[leader]);
        await scenario.UntilDemoted(leader);
        Assert.Equal(successor, await scenario.Cluster.UntilHealthy());
        await scenario.UntilWatching(leader, first, second);

        await Crash(scenario.Cluster[successor]);
        await AssertKeepsLock(scenario, successor, "release/last exists");
        await scenario.Delete("release/last");

        await AssertReplaced(scenario, successor);
    }

    [LongFact]
    public async Task A_leader_stays_if_a_replica_reaches_it_or_if_it_has_one_replica_and_reaches_etcd()
    {
        (ReleaseScenario scenario, int leader, int first, int second) = await Begin();
        await using ReleaseScenario _ = scenario;

        await scenario.Signal(leader, "STOP", Election);
        await AssertKeepsLeading(scenario, leader, "only its election process is silent");
        await scenario.Signal(leader, "CONT", Election);

        await scenario.Network.Cut(leader, second);
        await scenario.UntilKey($"release/votes/patroni-node{second}");
        await AssertKeepsLeading(scenario, leader, "one replica reaches it");
        await scenario.Network.Join(leader, second);

        await Kill(scenario.Cluster[second], "TERM");
        await Ended(scenario.Cluster[second]);
        await scenario.UntilKey("sync", $"\"sync_standby\": ?\"patroni-node{first}\"");
        await scenario.UntilWatching(leader, first);
        await scenario.Insert(leader);
        await scenario.Network.Cut(leader, first);
        await scenario.UntilKey("release/veto");
        await AssertKeepsLeading(scenario, leader, "it reaches etcd and has one replica");

        await scenario.Network.Cut(leader, EtcdHost);
        await scenario.AssertNoRowIsLost(await scenario.UntilReplaced(leader));
    }

    [LongFact]
    public async Task The_lease_decides_in_maintenance_mode_in_asynchronous_mode_and_without_a_timeout()
    {
        (ReleaseScenario scenario, int leader, int first, int second) = await Begin();
        await using ReleaseScenario _ = scenario;
        (string Key, string Off, string On)[] settings =
        [
            ("pause", "true", "false"),
            ("synchronous_mode", "false", "\"quorum\""),
            ("hapostgres_silence", "0", $"{SilenceMilliseconds}"),
        ];
        async Task Configure(string key, string value)
        {
            await scenario.Request(first, first, "PATCH", "config", $$"""{"{{key}}": {{value}}}""");
            await scenario.UntilWatching(leader, first, second);
        }

        foreach ((string key, string off, string on) in settings)
        {
            await Configure(key, off);
            await scenario.Network.Cut(leader, first, second, EtcdHost);
            await AssertKeepsLeading(scenario, leader, $"{key} is {off}");
            await scenario.Network.Join(leader, first, second, EtcdHost);
            // The leader must be heard again before the release is permitted.
            await scenario.UntilWatching(leader, first, second);
            await Configure(key, on);
            await scenario.UntilKey("sync", ",patroni-node");
        }

        await scenario.Insert(leader);
        await scenario.Network.Cut(leader, first, second, EtcdHost);
        await AssertReplaced(scenario, leader);
    }

    private static async Task<int> AssertReplaced(ReleaseScenario scenario, int leader)
    {
        int successor = await scenario.UntilReplaced(leader);
        await scenario.Insert(successor);
        await scenario.AssertNoRowIsLost(successor);
        return successor;
    }

    /// <summary>Waits twice as long as the replicas wait for a frozen leader.</summary>
    private static async Task AssertKeepsLock(ReleaseScenario scenario, int leader, string reason)
    {
        await Task.Delay(4 * SilenceMilliseconds);
        Assert.True(await scenario.Value("leader") == $"patroni-node{leader}", $"The leader lost its lock, although {reason}.");
    }

    private static async Task AssertKeepsLeading(ReleaseScenario scenario, int leader, string reason)
    {
        const string Server = "SELECT pg_postmaster_start_time(), pg_is_in_recovery()";
        string before = await scenario.Cluster.Sql(leader, Server);
        await AssertKeepsLock(scenario, leader, reason);
        Assert.False(await scenario.Exists("release/last"), $"The lock was released, although {reason}.");
        Assert.Equal(before, await scenario.Cluster.Sql(leader, Server));
    }
}
