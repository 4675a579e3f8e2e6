using static HAPostgres.Images.Tests.ElectionCluster;
using static HAPostgres.Images.Tests.MemberContainers;
using static HAPostgres.Images.Tests.ReleaseScenario;

namespace HAPostgres.Images.Tests;

/// <summary>
/// The replicas release the lock of a leader whose PostgreSQL keeps running. Its election process is suspended, so that it neither writes
/// a veto nor stops the server. A replica whose startup process is suspended applies no new primary_conninfo and finishes no promotion.
/// </summary>
public class FalseAlarmTests
{
    private const string StallableWatch = """
        import os
        from patroni.dcs.etcd3 import KVCache
        process = KVCache._process_message
        KVCache._process_message = lambda cache, message: os.path.exists('/tmp/stalled') or process(cache, message)
        """;

    /// <summary>Safeguard: hapostgres_promotion.is_detached.</summary>
    [LongFact]
    public async Task A_voter_confirms_no_commit_if_its_link_returns_before_the_promotion()
    {
        (ReleaseScenario scenario, int old, int successor, int voter) = await Begin();
        await using ReleaseScenario _ = scenario;
        await scenario.Signal(old, "STOP", Election, Patroni);
        await scenario.Signal(voter, "STOP", Startup);
        await scenario.Signal(successor, "STOP", Startup);
        await Isolate(scenario, old, successor, voter);
        await scenario.UntilKey("sync", $"\"leader\": ?\"patroni-node{successor}\"");

        await scenario.Network.Join(old, voter);
        await Disconnect(scenario, old, successor);
        await scenario.TryInsert(old);
        await scenario.Signal(successor, "CONT", Startup);

        await scenario.UntilPromoted(successor);
        await scenario.AssertNoRowIsLost(successor);
    }

    /// <summary>Safeguard: the conditions of hapostgres_voters.transact.</summary>
    [LongFact]
    public async Task A_former_leader_whose_watch_is_stalled_cannot_drop_its_voters()
    {
        (ReleaseScenario scenario, int old, int successor, int voter) = await Begin(StallableWatch, "synchronous_mode_strict: false");
        await using ReleaseScenario _ = scenario;
        await scenario.Signal(old, "STOP", Election);
        await Ask(scenario.Cluster[old], "touch /tmp/stalled");
        await Isolate(scenario, old, successor, voter);
        await scenario.UntilPromoted(successor);
        await scenario.Insert(successor);

        int start = (await Log(scenario.Cluster[old])).Length;
        await Disconnect(scenario, old, successor, voter);
        await UntilLog(scenario.Cluster[old], "the former leader tries to drop its voters", log =>
            log[start..].Contains("Recording that each commit is on 0 of the voters", StringComparison.Ordinal)
        );
        string names = Psql("SHOW synchronous_standby_names");
        await Until(
            scenario.Cluster[old],
            "the server stops, or its commits stop waiting",
            $"[[ -z $({names}) || -e data/standby.signal ]]"
        );
        await scenario.TryInsert(old);

        await scenario.AssertNoRowIsLost(successor);
    }

    /// <summary>
    /// The voter follows the sender of the request whenever the lock is free. The successor's lock ends before the voter has received the
    /// new timeline. Safeguard: hapostgres_voters.screen.
    /// </summary>
    [LongFact]
    public async Task A_voter_that_alone_accepted_the_failsafe_request_does_not_return_to_the_former_leader()
    {
        (ReleaseScenario scenario, int old, int successor, int voter) = await Begin();
        await using ReleaseScenario _ = scenario;
        string name = scenario.Name(old);
        string sender = $$"""
            {"name": "patroni-node{{old}}", "conn_url": "postgres://{{name}}:5432/postgres", "api_url": "https://{{name}}:8008/patroni"}
            """;
        await scenario.Signal(old, "STOP", Election, Patroni);
        Assert.Equal("Accepted", await scenario.Request(old, voter, "POST", "failsafe", sender));
        await scenario.Signal(voter, "STOP", Startup);
        await Isolate(scenario, old, successor, voter);
        await scenario.UntilPromoted(successor);
        await scenario.Cluster.UntilTrue(voter, $"SELECT current_setting('primary_conninfo') ~ 'node{successor}'");

        await scenario.Signal(successor, "STOP", Election, Patroni);
        await scenario.Network.Cut(successor, voter, EtcdHost);
        await scenario.Delete("leader");
        await Disconnect(scenario, old, successor, voter);
        await scenario.Network.Join(old, voter);
        await scenario.Signal(voter, "CONT", Startup);
        await scenario.Cluster.UntilTrue(
            voter,
            $"SELECT current_setting('primary_conninfo') = '' OR EXISTS (SELECT FROM pg_stat_wal_receiver WHERE sender_host ~ 'node{old}')"
        );
        await scenario.TryInsert(old);

        await scenario.AssertNoRowIsLost(successor);
    }

    /// <summary>The successor's lease expires before it has written the history. Safeguard: hapostgres_voters.is_superseded.</summary>
    [LongFact]
    public async Task A_former_leader_does_not_lead_again_if_its_successor_is_isolated()
    {
        (ReleaseScenario scenario, int old, int successor, int voter) = await Begin();
        await using ReleaseScenario _ = scenario;
        await scenario.Signal(old, "STOP", Election, Patroni);
        await Isolate(scenario, old, successor, voter);
        await scenario.UntilPromoted(successor);
        await scenario.Insert(successor);

        // The former leader is the first to see the free lock.
        await scenario.Signal(voter, "STOP", Patroni);
        await scenario.Network.Cut(successor, voter, EtcdHost);
        foreach (string key in (string[])["history", $"members/patroni-node{successor}", "leader"])
            await scenario.Delete(key);
        await scenario.Network.Join(old, voter);
        await scenario.Signal(old, "CONT", Patroni);
        await UntilLog(scenario.Cluster[old], "the former leader has seen the free lock", static log =>
            log.Contains("Demoting self", StringComparison.Ordinal)
            || log.Contains("acquired session lock as a leader", StringComparison.Ordinal)
        );
        await scenario.Signal(old, "CONT", Election);
        await scenario.Signal(voter, "CONT", Patroni);

        await scenario.AssertNoRowIsLost(await scenario.UntilReplaced(successor));
    }

    /// <summary>Cuts the leader off from both replicas, and waits for the release. Only the successor has the last row.</summary>
    private static async Task Isolate(ReleaseScenario scenario, int leader, int successor, int voter)
    {
        await scenario.Network.Cut(leader, voter);
        await scenario.Insert(leader);
        await scenario.Network.Cut(leader, successor);
        await scenario.UntilKey("release/last");
    }

    /// <summary>Ends the leader's connections to the replicas, as wal_sender_timeout would.</summary>
    private static Task<string> Disconnect(ReleaseScenario scenario, int leader, params int[] replicas) =>
        scenario.Cluster.Sql(
            leader,
            $"SELECT pg_terminate_backend(pid) FROM pg_stat_replication WHERE application_name ~ '[{string.Concat(replicas)}]'"
        );
}
