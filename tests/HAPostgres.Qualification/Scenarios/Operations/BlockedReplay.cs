using System.Text.Json;
using Npgsql;

namespace HAPostgres.Qualification.Scenarios;

/// <summary>A switchover ends reports that block both replicas, a pooled transaction, and an index build.</summary>
internal sealed class BlockedReplay : Scenario
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        string[] replicas = [.. LiveCluster.Hosts.Where(h => h != cluster.Leader)];
        // PostgreSQL must not end the conflicts by itself.
        await SetDelay(cluster, "SET max_standby_streaming_delay = -1");
        await cluster.Psql("shop", "SET ROLE shop; CREATE TABLE report (); CREATE TABLE indexed (id int)");

        // Outside of maintenance mode, Patroni would resume the replay.
        await cluster.Hapg("pause", "--yes");
        await cluster.Psql("postgres", "SELECT pg_wal_replay_pause()", replicas[0]);
        await FollowAdvice(cluster, "replay-paused", replicas[0]);
        await cluster.Hapg("resume");
        await Block(cluster, [replicas[0]]);
        await cluster.Bash("""await 'hapg status --json | grep -E "\"lagBytes\": [0-9]{8}"'""");
        await FollowAdvice(cluster, "replay-blocked", replicas[0]);

        await using NpgsqlConnection pooled = new(cluster.Login("shop", cluster.Topology.PgBouncer.Port));
        await pooled.OpenAsync();
        await using NpgsqlCommand insert = new("BEGIN; INSERT INTO indexed VALUES (1)", pooled);
        await insert.ExecuteNonQueryAsync();
        await Start(cluster, cluster.Leader, "CREATE INDEX CONCURRENTLY ON indexed (id)", "virtualxid");
        await Block(cluster, replicas);
        await Await(cluster, cluster.Leader, "usename = 'shop' AND xact_start < now() - interval '10 s'");

        string output = "";
        await cluster.WithoutClientErrors(async () => output = await cluster.Hapg("switchover", "--yes"));
        Assert.Matches("an index build of role postgres in database shop", output);
        Assert.Matches("terminated the transactions that kept the poolers from pausing on .* of role shop in database shop", output);
        Assert.All(replicas, host => Assert.Matches($"canceled the queries that blocked WAL replay on patroni-{host}", output));

        await SetDelay(cluster, "RESET max_standby_streaming_delay");
        await cluster.Psql("shop", "DROP TABLE report, indexed");
    }

    private static async Task Block(LiveCluster cluster, string[] replicas)
    {
        foreach (string host in replicas)
            await Start(cluster, host, "SELECT pg_sleep(900) FROM (SELECT count(*) FROM report) r", "PgSleep");
        await cluster.Psql("shop", "TRUNCATE report; SELECT pg_logical_emit_message(true, 'backlog', repeat(' ', 16000000))");
        foreach (string host in replicas)
            await Await(cluster, host, "backend_type = 'startup' AND wait_event = 'relation'");
    }

    /// <summary>Starts a statement once the member has the tables, and waits until it has reached the wait event.</summary>
    private static async Task Start(LiveCluster cluster, string host, string statement, string waitEvent)
    {
        await LabCluster.Until(
            async () => await cluster.Psql("shop", "SELECT to_regclass('indexed')", host) != "",
            "the tables are missing"
        );
        (
            await cluster.Lab.Docker(host, "exec", "--detach", await cluster.Member(host), "psql", "--command", statement, "shop")
        ).Succeeded();
        await Await(cluster, host, $"datname = 'shop' AND wait_event = '{waitEvent}'");
    }

    private static Task Await(LiveCluster cluster, string host, string condition) =>
        LabCluster.Until(
            async () => await cluster.Psql("postgres", $"SELECT 1 FROM pg_stat_activity WHERE {condition}", host) != "",
            $"no session on {host} has {condition}"
        );

    private static async Task FollowAdvice(LiveCluster cluster, string id, string host)
    {
        JsonElement finding = LiveCluster
            .Json(await cluster.TryHapg("doctor", "--json"))
            .EnumerateArray()
            .Single(f => $"{f.GetProperty("id")} {f.GetProperty("where")}" == $"{id} patroni-{host}");
        string command = finding.GetProperty("remedy").GetString()!.Split($"run this on {host}: ")[1].TrimEnd('.');
        await cluster.Bash($"export DOCKER_HOST=$(engine {host})\n{command}");
        string end = await cluster.Psql("postgres", "SELECT pg_current_wal_flush_lsn()");
        await Await(cluster, host, $"pg_last_wal_replay_lsn() >= '{end}'");
    }

    private static Task<string[]> SetDelay(LiveCluster cluster, string change) =>
        Task.WhenAll(LiveCluster.Hosts.Select(host => cluster.Psql("postgres", $"ALTER SYSTEM {change}; SELECT pg_reload_conf()", host)));
}
