using System.Diagnostics;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Proxies;
using HAPostgres.Runtime.Swarm;
using Npgsql;

namespace HAPostgres.Runtime.Probes;

/// <summary>Tests the cluster as a client. Every test runs, whatever the others find.</summary>
internal sealed class ClientChecks(CommandContext context, CancellationToken cancel)
{
    private static readonly ScaledLimit s_replication = ScaledLimit.Response(TimeSpan.FromSeconds(15));

    /// <summary>A standby cluster polls the repository every 5 s, and then replays all new WAL files.</summary>
    private static readonly ScaledLimit s_archive = ScaledLimit.Response(TimeSpan.FromMinutes(1));

    private readonly Database _database = new(context);

    private ClusterTopology Topology => context.Topology;

    /// <summary>No job may start meanwhile, because a login on a small host can then exceed the pooler's timeout.</summary>
    public async Task<IReadOnlyList<Check>> RunAsync(bool isStandby) =>
        [
            .. await GroupAsync("ports", async () => [.. (await new PublishedPorts(context).CheckAsync(cancel)).Select(Port)], cancel),
            .. await GroupAsync("data", () => DataAsync(isStandby), cancel),
            // pgBackRest checks no archive without a primary.
            .. isStandby ? [] : await GroupAsync("archive", () => ArchiveCheck.RunAsync(context, cancel), cancel),
        ];

    internal static async Task<IReadOnlyList<Check>> GroupAsync(
        string name,
        Func<Task<IReadOnlyList<Check>>> run,
        CancellationToken cancel
    ) =>
        (await Observation.OfAsync(run, cancel)).IsSeen(out var all, out string? reason)
            ? all
            : [new(name, false, $"could not be read: {reason}")];

    private static Check Port(PortResult port) =>
        new(
            $"port {port.Port} on {port.Node}",
            port.State == PortState.Answers,
            port.State switch
            {
                PortState.Answers => $"the {port.Purpose} port responds at {port.Address}",
                PortState.InsideOnly =>
                    $"{port.Purpose} responds inside the swarm, but is unreachable from this machine at {port.Address}: {port.Detail}",
                _ => $"no response from {port.Address}: {port.Detail}",
            }
        );

    private async Task<IReadOnlyList<Check>> DataAsync(bool isStandby)
    {
        const string Role = "SELECT CASE WHEN pg_is_in_recovery() THEN 'a replica' ELSE 'the leader' END",
            ClientTls = "SELECT coalesce(max(version), 'none') FROM pg_stat_ssl WHERE pid = pg_backend_pid()",
            ReplicationTls =
                "SELECT CASE WHEN bool_and(ssl) THEN 'TLS for all ' || count(*) ELSE 'plain' END FROM pg_stat_replication "
                + "JOIN pg_stat_ssl USING (pid)";
        if (await context.ReadyNodesAsync(ServiceNames.HAProxy, cancel) is not [var first, ..] proxies)
            throw DeployException.Failed("no proxy host is available");
        (int primary, int replicas) = (Topology.HAProxy.PrimaryPort, Topology.HAProxy.ReplicasPort);
        List<Check> checks = isStandby ? [await TestAsync($"follows {Topology.StandbyOf?.Cluster}", first, primary, FollowsAsync)] : [];
        // These run in sequence, because the first creates the table.
        foreach (SwarmNode pooler in isStandby ? [] : await context.ReadyNodesAsync(ServiceNames.PgBouncer, cancel))
        {
            string name = $"write {Topology.PgBouncer.Port} on {pooler.Hostname}, read {replicas}";
            checks.Add(await TestAsync(name, first, replicas, read => WriteAndReadAsync(pooler, read)));
        }
        bool replicates = Topology.Patroni.Members.Count > 1;
        proxies = isStandby ? [] : proxies;
        List<Task<Check>> queries =
        [
            .. proxies.Select(p => ExpectAsync($"writable {primary} on {p.Hostname}", p, primary, Role, "the leader")),
            .. replicates ? proxies.Select(p => ExpectAsync($"read-only {replicas} on {p.Hostname}", p, replicas, Role, "a replica")) : [],
            ExpectAsync("data checksums", first, primary, "SHOW data_checksums", "on"),
            ExpectAsync("TLS to PostgreSQL", first, primary, ClientTls, "TLS"),
        ];
        if (replicates)
            queries.Add(ExpectAsync("TLS of replication", first, primary, ReplicationTls, "TLS"));
        return [.. checks, .. await Task.WhenAll(queries)];
    }

    private async Task<(bool, string)> WriteAndReadAsync(SwarmNode pooler, NpgsqlConnection read)
    {
        const string Table = "hapostgres_verify",
            Columns = "id text PRIMARY KEY, written timestamptz NOT NULL DEFAULT now()";
        string id = Guid.NewGuid().ToString("N");
        Stopwatch clock = Stopwatch.StartNew();
        (NpgsqlConnection write, bool oldFailure) = await _database.OpenAtPoolerAsync(pooler.Address, cancel);
        await using NpgsqlConnection _ = write;
        await Database.ExecuteAsync(write, $"CREATE TABLE IF NOT EXISTS {Table} ({Columns})", cancel);
        await Database.ExecuteAsync(write, $"INSERT INTO {Table} (id) VALUES ('{id}')", cancel);
        string written = $"written in {Reporter.Seconds(clock.Elapsed)}",
            retried = oldFailure ? " (the first login returned a cached error)" : "";
        clock.Restart();
        bool arrived =
            await UntilAsync(read, $"to_regclass('{Table}') IS NOT NULL", s_replication)
            && await UntilAsync(read, $"EXISTS (SELECT FROM {Table} WHERE id = '{id}')", s_replication);
        await Database.ExecuteAsync(write, $"DELETE FROM {Table} WHERE id = '{id}' OR written < now() - interval '1 day'", cancel);
        return arrived
            ? (true, $"{written}, read back after {Reporter.Seconds(clock.Elapsed)}{retried}")
            : (false, $"the row did not reach the replica within {context.Scale.Of(s_replication).TotalSeconds:0} s");
    }

    private async Task<(bool, string)> FollowsAsync(NpgsqlConnection leader)
    {
        const string Time = "to_char(pg_last_xact_replay_timestamp() AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS \"UTC\"')",
            Status = "SELECT coalesce((SELECT status FROM pg_stat_wal_receiver), 'not receiving WAL')";
        string state = await Database.ScalarAsync<string>(leader, Status, cancel),
            last = await Database.ScalarAsync<string>(leader, $"SELECT coalesce({Time}, 'unknown')", cancel);
        if (Topology.StandbyOf is not { Hosts.Count: 0, Repository: { } upstream })
            return (state == "streaming", $"{state}, last transaction: {last}");
        long end = (await UpstreamArchive.ReadAsync(context, upstream, cancel)).Bytes;
        bool replayed = await UntilAsync(leader, $"pg_last_wal_replay_lsn() >= '0/0'::pg_lsn + {end}", s_archive);
        return (replayed, $"{(replayed ? "has" : "has not")} replayed the archived WAL, last transaction: {last}");
    }

    private Task<bool> UntilAsync(NpgsqlConnection connection, string condition, ScaledLimit limit) =>
        Wait.UntilAsync(
            context.Clock,
            context.Scale.Of(limit),
            () => Database.ScalarAsync<bool>(connection, $"SELECT {condition}", cancel),
            cancel
        );

    private Task<Check> ExpectAsync(string name, SwarmNode proxy, int port, string query, string prefix)
    {
        return TestAsync(name, proxy, port, async connection => Compare(await Database.ScalarAsync<string>(connection, query, cancel)));

        (bool, string) Compare(string value) => (value.StartsWith(prefix, StringComparison.Ordinal), value);
    }

    private async Task<Check> TestAsync(string name, SwarmNode proxy, int port, Func<NpgsqlConnection, Task<(bool, string)>> test)
    {
        try
        {
            await using NpgsqlConnection connection = await _database.OpenAsync(proxy.Address, port, cancel);
            (bool passed, string detail) = await test(connection);
            return new(name, passed, detail);
        }
        catch (Exception e) when (Database.IsFailure(e, cancel))
        {
            return new(name, false, _database.Explain(e));
        }
    }
}
