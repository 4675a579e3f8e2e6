using System.Globalization;
using HAPostgres.Parameters;

namespace HAPostgres.Resolving;

/// <summary>
/// PostgreSQL parameters that the manifest leaves out, derived from what the member may use or better than PostgreSQL's own.
/// </summary>
internal static class ParameterDefaults
{
    /// <summary>The least default of max_connections, and the number of sessions that the memory settings assume to be busy.</summary>
    public const int BusySessions = 200;

    /// <summary>The expected pools raise max_connections to at most the first value, and the memory to at most the second.</summary>
    private const int MostForPools = 500,
        MostConnections = 2000;

    private const string Manual = "PostgreSQL manual",
        Tuner = "pgtune",
        Own = "HAPostgres",
        Failover = "HAPostgres, for fast failover";

    /// <summary>What PostgreSQL allows for decoding where it is not told otherwise.</summary>
    private static readonly string[] s_plugins = ["pgoutput", "test_decoding"];

    /// <summary>Of the image of Patroni. pgBackRest looks for its own name in it before a backup.</summary>
    public const string ArchiveCommand = "/usr/local/bin/pgbackrest-push %p";

    public static EquatableArray<PostgresParameter> Merge(IReadOnlyDictionary<string, string> stated, SizingInput input)
    {
        var values = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (DerivedParameter derived in Derive(input, name => stated.TryGetValue(name, out string? value) ? value : null))
            values[derived.Name] = derived.Value;
        // PostgreSQL's names do not depend on case; one stated in another case must still replace the default.
        var known = values.Keys.ToDictionary(static name => name, StringComparer.OrdinalIgnoreCase);
        foreach (KeyValuePair<string, string> parameter in stated)
            values[known.TryGetValue(parameter.Key, out string? name) ? name : parameter.Key] = parameter.Value;
        return values.Select(static v => new PostgresParameter(v.Key, v.Value)).ToEquatableArray();
    }

    /// <param name="input">What sizes are derived from.</param>
    /// <param name="stated">A parameter's value in the manifest: some sizes follow from others.</param>
    public static IEnumerable<DerivedParameter> Derive(SizingInput input, Func<string, string?> stated)
    {
        ByteSize memory = input.Memory;
        int? statedConnections = Number(stated("max_connections"));
        int connections = statedConnections ?? ConnectionsFor(input);
        yield return new(
            "max_connections",
            Text(connections),
            $"one per 4MB of the member's memory limit, or per 3MB with five or more poolers; in steps of 50, from {BusySessions} to "
                + $"{MostConnections}",
            Own
        );
        // The monitor role and PgBouncer's auth_user can log in although another role uses every other connection.
        if (input.Version >= 16)
            yield return new(
                "reserved_connections",
                Text(ReserveFor(input, connections)),
                "2 per PgBouncer instance + 4 for monitoring, limited to a tenth of max_connections and to the connections not "
                    + "used by pools",
                Own
            );
        // With PostgreSQL's 60 s a client that never authenticates holds a connection for as long.
        yield return new("authentication_timeout", "10s", "fixed: a login takes two round trips", Own);
        yield return new(
            "shared_buffers",
            Megabytes(memory / 4, 128),
            "a quarter of the member's memory limit, at least 128MB",
            $"{Manual}, 19.4.1"
        );
        // The page cache and shared_buffers together.
        yield return new(
            "effective_cache_size",
            Megabytes(memory * 7 / 10, 128),
            "70% of the member's memory limit",
            $"{Manual}, 19.7.2; {Tuner} uses 75%"
        );
        yield return new(
            "maintenance_work_mem",
            Megabytes(Smaller(memory / 16, ByteSize.FromGigabytes(2)), 16),
            "a sixteenth of the member's memory limit, at most 2GB",
            Tuner
        );
        yield return new(
            "work_mem",
            Megabytes(memory / 4 / (statedConnections ?? BusySessions), 1),
            $"a quarter of the member's memory limit divided by {BusySessions}, or by max_connections if the manifest sets it",
            Own
        );
        yield return new("wal_buffers", "16MB", "fixed: one WAL segment", $"{Manual}, 19.5.1");

        int processes = Number(stated("max_worker_processes")) ?? Math.Max(8, Cores(input));
        int parallel = Number(stated("max_parallel_workers")) ?? Math.Min(processes, Cores(input));
        int perQuery = Math.Min(parallel, Math.Min(4, Cores(input) / 2));
        yield return new("max_worker_processes", Text(processes), "the member's CPU count, at least 8", Tuner);
        yield return new("max_parallel_workers", Text(parallel), "the member's CPU count", Tuner);
        yield return new("max_parallel_workers_per_gather", Text(perQuery), "half of the member's CPU count, at most 4", Tuner);
        yield return new("max_parallel_maintenance_workers", Text(perQuery), "half of the member's CPU count, at most 4", Tuner);

        ByteSize wal = Size(stated("max_wal_size"))
            ?? (
                input.Disk is ByteSize disk
                    ? Between(disk / 20, ByteSize.FromMegabytes(256), ByteSize.FromGigabytes(32))
                    : ByteSize.FromGigabytes(2)
            );
        yield return new(
            "min_wal_size",
            Megabytes(Smaller(wal / 4, ByteSize.FromMegabytes(512)), 32),
            "a quarter of max_wal_size, at most 512MB",
            Own
        );
        yield return new(
            "max_wal_size",
            wal.ToString(),
            "a twentieth of the members' smallest disk, 256MB to 32GB; 2GB if no disk size is set",
            "HAPostgres; Pigsty uses 20% of the disk"
        );
        // The slot of a failed replica must not fill the leader's disk. The replica can rejoin without it.
        yield return new(
            "max_slot_wal_keep_size",
            (input.Disk is ByteSize room ? HostSizes.WholeMegabytes(room / 5) : ByteSize.FromGigabytes(10)).ToString(),
            "a fifth of the members' smallest disk; 10GB if no disk size is set",
            "HAPostgres; Pigsty uses 30% of the disk"
        );

        yield return new("checkpoint_completion_target", "0.9", "fixed", $"{Manual}, 19.5.2");
        yield return new("random_page_cost", "1.1", "fixed: assumes SSDs", Tuner);
        yield return new("effective_io_concurrency", "200", "fixed: assumes SSDs", Tuner);

        // Patroni's own defaults of 10 are short of members, base backups and a spare from four members on.
        int senders = Math.Max(10, input.Members + input.Slots + 6);
        yield return new("max_wal_senders", Text(senders), "members + slots + 6 for base backups, at least 10", Own);
        yield return new("max_replication_slots", Text(senders), "members + slots + 6 for base backups, at least 10", Own);
        // 15.19, 17.11, 18.6 and later allow those that PostgreSQL has itself alone. Patroni leaves the parameter out for earlier ones.
        string[] plugins = [.. input.Plugins.Except(s_plugins).Distinct()];
        if (plugins.Length > 0)
            yield return new(
                "output_plugin_libraries",
                string.Join(", ", s_plugins.Concat(plugins)),
                "the built-in plugins and the plugins used by patroni.slots",
                $"{Manual}, 19.6.1"
            );
        // With PostgreSQL's 60 s a dead connection would be detected later than a failover takes.
        yield return new("wal_receiver_timeout", "15s", "fixed", Failover);
        yield return new("wal_sender_timeout", "15s", "fixed", Failover);
        // A replica that has just lost its leader ends this pause before it promotes itself, and before it follows the next one: with
        // PostgreSQL's 5 s every fourth switchover took that much longer. A cluster that follows another one asks its archive each time.
        if (!input.IsStandby)
            yield return new("wal_retrieve_retry_interval", "500ms", "fixed, except in a standby cluster", Failover);
        yield return new("tcp_keepalives_idle", "30", "fixed: the idle session of a failed host ends after a minute", Own);
        yield return new("tcp_keepalives_interval", "10", "fixed", Own);
        yield return new("tcp_keepalives_count", "3", "fixed", Own);
        yield return new("tcp_user_timeout", "0", "fixed: a timeout would also disconnect a client that pauses its reading", Own);
        yield return new("client_connection_check_interval", "2s", "fixed: ends the query of a client that has disconnected", Own);
        // The feedback of a standby cluster would delay vacuum in its primary cluster.
        if (!input.IsStandby)
            yield return new("hot_standby_feedback", "on", "fixed, except in a standby cluster: protects queries on replicas", Own);
        // A truncation takes an exclusive lock, which conflicts with queries on replicas despite the feedback.
        if (input.Version >= 18)
            yield return new("vacuum_truncate", "off", "fixed, with PostgreSQL 18: protects queries on replicas", Own);

        // The database has them created, so they must work.
        IReadOnlyList<string> libraries = PreloadOrder.Of([
            .. ImageExtensions.LibrariesOf(input.Extensions),
            .. LogLibraries(input.SlowQueries, input.Audit),
            .. input.HasStatementStatistics && stated("compute_query_id")?.ToLowerInvariant() is not ("off" or "false" or "no" or "0")
                ? [StatementStatistics.Name]
                : Array.Empty<string>(),
        ]);
        if (libraries.Count > 0)
            yield return new(
                "shared_preload_libraries",
                string.Join(", ", libraries),
                "pg_stat_statements with the default image, and the libraries required by extensions, "
                    + "postgres.slowQueries and postgres.audit",
                "the extensions' manuals"
            );
        if (StatementStatistics.IsIn(stated("shared_preload_libraries") ?? string.Join(",", libraries), input.Version))
            yield return new("pg_stat_statements.track_utility", "off", "fixed: a utility statement can contain a password", Own);
        if (input.SlowQueries is Duration slow)
        {
            yield return new("auto_explain.log_min_duration", slow.ToString(), "postgres.slowQueries", Own);
            // What has no plan: a commit that waits for a replica, a change of a table.
            yield return new("log_min_duration_statement", slow.ToString(), "postgres.slowQueries", Own);
        }
        if (input.Audit is { } audited)
            yield return new("pgaudit.log", audited, "postgres.audit", Own);

        if (input.ArchiveTimeout is Duration point)
        {
            // Replicas archive as well: what a lost leader had not archived yet, one of them still has.
            yield return new("archive_mode", "always", "fixed, if backups are configured", Own);
            yield return new("archive_command", ArchiveCommand, "fixed, if backups are configured", Own);
            yield return new(
                "archive_timeout",
                Text((int)point.Seconds),
                "objectives.recoveryPoint, if backups are configured",
                $"{Manual}, 19.5.3"
            );
        }

        yield return new("password_encryption", "scram-sha-256", "fixed", $"{Manual}, 19.3.2");
        yield return new("log_line_prefix", "%m [%p] %q%u@%d ", "fixed: time, process ID, user and database", Own);
        yield return new("log_checkpoints", "on", "fixed", $"{Manual}, 19.8.3");
        if (input.LogsLogins)
        {
            yield return new("log_connections", "on", "logging.logins", Own);
            yield return new("log_disconnections", "on", "logging.logins", Own);
        }
        yield return new("log_lock_waits", "on", "fixed", Own);
    }

    /// <summary>What has to be loaded for the log that the manifest asks for.</summary>
    public static IEnumerable<string> LogLibraries(Duration? slowQueries, string? audit)
    {
        if (slowQueries is not null)
            yield return "auto_explain";
        if (audit is not null)
            yield return "pgaudit";
    }

    /// <summary>The max_connections into which the expected pools must fit.</summary>
    public static int ConnectionsForPools(IReadOnlyDictionary<string, string> stated) =>
        Number(stated.TryGetValue("max_connections", out string? value) ? value : null) ?? MostForPools;

    /// <summary>What is kept from the pools.</summary>
    public static int Reserved(IReadOnlyDictionary<string, string> stated) =>
        (Number(stated.TryGetValue("superuser_reserved_connections", out string? own) ? own : null) ?? 3)
        + (Number(stated.TryGetValue("reserved_connections", out string? others) ? others : null) ?? 0);

    /// <summary>
    /// A session takes about 3MB, and shared_buffers takes a quarter of the memory. A fourth host must not change the value, because it is
    /// often added only to replace another one, and a lower value restarts the leader.
    /// </summary>
    private static int ConnectionsFor(SizingInput input)
    {
        long forMemory = (input.Memory.Bytes >> 20) / (input.Poolers >= 5 ? 3 : 4) / 50 * 50;
        long forPools = Math.Min(MostForPools, (input.PooledConnections + ConnectionBudget.Direct + 3 + 49) / 50 * 50);
        return (int)Math.Min(MostConnections, Math.Max(BusySessions, Math.Max(forMemory, forPools)));
    }

    private static int ReserveFor(SizingInput input, int connections)
    {
        long room = connections - input.PooledConnections - ConnectionBudget.Direct - 3;
        return (int)Math.Max(0, Math.Min(Math.Min((2 * input.Poolers) + 4, connections / 10), room));
    }

    private static int Cores(SizingInput input) => (int)Math.Max(1, Math.Floor(input.Cpus));

    /// <summary>Null for what is not plainly a number: another rule judges it.</summary>
    private static int? Number(string? text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int value) && value > 0 ? value : null;

    private static ByteSize? Size(string? text) => text is not null && ByteSize.TryParse(text, out ByteSize size) ? size : null;

    private static string Text(int value) => value.ToString(CultureInfo.InvariantCulture);

    private static string Megabytes(ByteSize size, int floor) => HostSizes.AtLeast(size, ByteSize.FromMegabytes(floor)).ToString();

    private static ByteSize Between(ByteSize size, ByteSize floor, ByteSize ceiling) => Smaller(HostSizes.AtLeast(size, floor), ceiling);

    private static ByteSize Smaller(ByteSize left, ByteSize right) => left < right ? left : right;
}
