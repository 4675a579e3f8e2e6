using System.Text.Json;
using System.Text.RegularExpressions;
using Npgsql;

namespace HAPostgres.Qualification.Scenarios;

/// <summary>The members are healthy, but the applications' own work causes faults. Each ends when the advice is followed.</summary>
internal sealed class ApplicationFaults : Scenario
{
    private const string Waiting = "SELECT count(*) FROM pg_locks WHERE NOT granted";

    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Hapg("doctor");
        await LockQueue(cluster);
        await TemporaryFiles(cluster);
        await SlotOnFormerLeader(cluster);
        await KilledBackend(cluster);
    }

    private static async Task LockQueue(LiveCluster cluster)
    {
        string direct = cluster.Login("shop", cluster.Topology.HAProxy.PrimaryPort),
            pooled = cluster.Login("shop", cluster.Topology.PgBouncer.Port);
        await Sql.Execute(direct, "CREATE TABLE queued ()");
        await using NpgsqlConnection holder = await Hold(direct, "BEGIN; TABLE queued");
        Task migration = Sql.Execute(direct, "ALTER TABLE queued ADD note text");
        await LabCluster.Until(async () => await cluster.Psql("postgres", Waiting) != "0", "the migration did not wait");
        Task workers = Task.WhenAll(Enumerable.Range(0, 30).Select(_ => Sql.Execute(pooled, "TABLE queued")));

        JsonElement pool = await Await(cluster, "pool-exhausted"),
            queue = await Await(cluster, "lock-queue");

        Assert.Equal("lock-queue", $"{pool.GetProperty("cause").GetProperty("id")}");
        Assert.Matches($"on public.queued. Its first holder is session {holder.ProcessID} .*ALTER TABLE", $"{queue.GetProperty("what")}");
        await cluster.Bash("fails hapg doctor");
        await cluster.Bash($"{queue.GetProperty("command")}");
        await Task.WhenAll(migration, workers);
        await Sql.Execute(direct, "DROP TABLE queued");
    }

    private static async Task TemporaryFiles(LiveCluster cluster)
    {
        const string Fill = """
            read -r size used < <(on $leader df --output=size,used --block-size=1 /var/lib/patroni | tail -n 1)
            on $leader fallocate --length $((size * 82 / 100 - used)) /var/lib/patroni/filler
            """;
        const string Cursor = "DECLARE c CURSOR WITH HOLD FOR SELECT repeat('x', 1000) FROM generate_series(1, 600000)";
        await cluster.Bash(Fill);
        await using NpgsqlConnection writer = await Hold(cluster.Login("shop", cluster.Topology.HAProxy.PrimaryPort), Cursor);

        JsonElement disk = await Await(cluster, "disk-space");

        Assert.Contains($"belong to session {writer.ProcessID} ", $"{disk.GetProperty("cause")}", StringComparison.Ordinal);
        await cluster.Bash($"fails hapg doctor\n{disk.GetProperty("command")}");
        await cluster.Bash("""await '! on $leader ls /var/lib/patroni/$leader/data/base/pgsql_tmp | grep .'""");
        await cluster.Bash("on $leader rm /var/lib/patroni/filler");
    }

    private static async Task SlotOnFormerLeader(LiveCluster cluster)
    {
        await cluster.Psql("shop", "SELECT pg_create_logical_replication_slot('forgotten', 'pgoutput')");
        await cluster.Hapg("switchover", "--yes");
        await cluster.WaitForRecovery();

        JsonElement slot = await Await(cluster, "slot-inactive");

        Assert.EndsWith($"of WAL on patroni-{cluster.Leader}", $"{slot.GetProperty("what")}", StringComparison.Ordinal);
        Match advice = Regex.Match($"{slot.GetProperty("remedy")}", @"run this on (\w+): (.*)\.$");
        await cluster.Bash($"on {advice.Groups[1]} bash <<'ADVICE'\n{advice.Groups[2]}\nADVICE");
        Assert.DoesNotContain("slot-inactive", await cluster.Hapg("doctor", "--json"), StringComparison.Ordinal);
    }

    /// <summary>The query exceeds the memory limit of the leader's container.</summary>
    private static async Task KilledBackend(LiveCluster cluster)
    {
        const string Query = "SELECT cardinality(array_agg(repeat('x', 1000000) || g)) FROM generate_series(1, 1000) g";
        await cluster.FindLeader();
        await cluster.Bash($"fails sql $leader \"{Query}\"");
        await cluster.WaitForRecovery();

        JsonElement crash = await Await(cluster, "backend-killed");

        Assert.Matches("signal 9 .*array_agg.*out of memory", $"{crash.GetProperty("what")}");
        Assert.Matches($"patroni-{cluster.Leader}: PostgreSQL reset all sessions", await cluster.Hapg("status"));
        string logs = Regex.Match($"{crash.GetProperty("remedy")}", "'(logs [^']*)'").Groups[1].Value;
        Assert.Contains("terminated by signal 9", await cluster.Bash($"hapg {logs}"), StringComparison.Ordinal);
    }

    private static async Task<NpgsqlConnection> Hold(string login, string sql)
    {
        NpgsqlConnection connection = new(login);
        await connection.OpenAsync();
        await using NpgsqlCommand command = new(sql, connection) { CommandTimeout = 180 };
        await command.ExecuteNonQueryAsync();
        return connection;
    }

    private static async Task<JsonElement> Await(LiveCluster cluster, string id)
    {
        JsonElement[] found = [];
        await LabCluster.Until(
            async () =>
            {
                JsonElement findings = LiveCluster.Json(await cluster.TryHapg("doctor", "--json"));
                found = [.. findings.EnumerateArray().Where(f => f.GetProperty("id").GetString() == id)];
                return found.Length > 0;
            },
            $"doctor did not report {id}"
        );
        return found[0];
    }
}
