namespace HAPostgres.Images.Tests.Monitoring;

/// <summary>What Prometheus has seen when an alert fires, and what when it stays silent.</summary>
/// <param name="Fires">Series as promtool reads them, one value a minute; <c>$</c> stands for the cluster.</param>
/// <param name="Silent">As near to the limit as it gets.</param>
/// <param name="Minutes">How long the metrics are there before the alert has to hold.</param>
internal sealed record AlertCase(string Alert, string[] Fires, string[] Silent, int Minutes = 10)
{
    private const string Proxy = """up{$,component="haproxy",host="a"} 1x999""";
    private const string OtherCluster = """up{cluster="other"} 1x999""";
    private const string Repository = """up{$,component="backup"} 1x999""";
    private const string Finished = """patroni_primary{$,instance="b"} 0x1999""";
    private const string ImportSlot = """pg_replication_slots_pg_wal_lsn_diff{$,slot_name="hapostgres_import_1"} 0x999""";
    private const string Failures = "pg_stat_archiver_failed_count{$}";

    private static readonly string[] s_roles =
    [
        "patroni_primary",
        "patroni_standby_leader",
        "patroni_sync_standby",
        "patroni_quorum_standby",
    ];

    /// <summary>For every alert of a cluster of three hosts, a to c.</summary>
    public static IReadOnlyList<AlertCase> All { get; } =
    [
        new("ClusterNotScraped", [OtherCluster], [Proxy]),
        new("ProxyNotSeen", ["""up{$,component="haproxy",host="a"} 0x999"""], [Proxy, """up{$,component="etcd",host="a"} 0x999"""]),
        new(
            "PoolerNotSeen",
            [Proxy, """up{$,component="pgbouncer",host="a"} 1x999""", """pgbouncer_up{$,host="a"} 0x999"""],
            // Its host is not seen at all, which is another alert.
            ["""up{$,component="haproxy",host="a"} 0x999""", """up{$,component="pgbouncer",host="a"} 0x999"""]
        ),
        new(
            "PoolerNotSeen",
            [Proxy, """pgbouncer_up{$,host="a"} 0x999""", """haproxy_backend_active_servers{$,host="a",proxy="primary"} 1x999"""],
            [Proxy, """pgbouncer_up{$,host="a"} 0x999""", """haproxy_backend_active_servers{$,host="a",proxy="primary"} 0x999"""]
        ),
        new(
            "MetricsNotSeen",
            [Proxy, """up{$,component="etcd",host="a"} 0x999"""],
            ["""up{$,component="haproxy",host="a"} 0x999""", """up{$,component="etcd",host="a"} 0x999"""]
        ),
        new("ScrapesFailOften", Interruptions(11), Interruptions(10), 56),
        new("DeploymentNotSeen", [Proxy], [Proxy, "hapostgres_deployment_done{$} 0x999"]),
        new("DeploymentNotSeen", [Proxy], [OtherCluster]),
        new("DeploymentUnfinished", ["hapostgres_deployment_done{$} 0x999"], ["hapostgres_deployment_done{$} 0x50 1x5 0x50"]),
        new("ServiceDrift", Drift(settings: 1, secrets: 0), Drift(settings: 0, secrets: 1)),
        new("SecretDrift", Drift(settings: 0, secrets: 1), Drift(settings: 1, secrets: 0)),
        new("ImageBehind", ["""hapostgres_image_security_updates{$,image="a"} 1x999"""], [Proxy]),
        new("PostgresNotSeen", ["pg_up{$} 0x999"], ["pg_up{$} 1x999"]),
        new("LeaderNotKnown", [Proxy], [Proxy, """patroni_primary{$,instance="b"} 0x999"""]),
        new("LeaderNotKnown", [Proxy], [OtherCluster]),
        new("NoLeader", Members("patroni_primary", 0, 0), [.. Members("patroni_primary", 0, 1)]),
        new("NoLeader", Members("patroni_primary", 0, 1, runsOnB: 0), Members("patroni_standby_leader", 1, 0, runsOnB: 0)),
        new("TwoLeaders", Members("patroni_primary", 1, 1), Members("patroni_primary", 1, 1, runsOnB: 0)),
        new("TwoLeaders", Members("patroni_primary", 1, 1), Members("patroni_primary", 1, 0)),
        // A member that is not asked in time has no timeline.
        new("LeaderChangesOften", ["patroni_postgres_timeline{$} 1x5 2x5 3x5 4x5"], ["patroni_postgres_timeline{$} 3x5 0x5 5x5"], 20),
        new(
            "LeaderChangesOften",
            ["patroni_postgres_timeline{$} 1x5 4x99", .. NewLeader(0)],
            ["patroni_postgres_timeline{$} 1x5 4x99", .. NewLeader(1)]
        ),
        new("UnplannedFailover", NewLeader(0), NewLeader(1)),
        new("UnplannedFailover", NewLeader(0), NewLeader(0)[2..]),
        new("NoFailoverPossible", Voter(isVoter: 0, streams: 1), Voter(isVoter: 1, streams: 1)),
        new("NoFailoverPossible", Voter(isVoter: 1, streams: 0), Voter(isVoter: 1, streams: 1)),
        new("CommitsWait", ["hapostgres_commits_waiting{$} 1x999"], ["hapostgres_commits_waiting{$} 0x999"]),
        new("CommitsUnreplicated", ["hapostgres_commits_unreplicated{$} 1x999"], ["hapostgres_commits_unreplicated{$} 0x999"]),
        new("MaintenanceMode", ["patroni_is_paused{$} 1x999"], ["patroni_is_paused{$} 1x50 0x5 1x50"]),
        new("PostgresNotRunning", ["patroni_postgres_running{$} 0x999"], ["patroni_postgres_running{$} 1x999"]),
        new("RestartPending", ["patroni_pending_restart{$} 1x999"], ["patroni_pending_restart{$} 0x999"]),
        new("ReplicaLags", Lag(104857601), Lag(104857600)),
        new("ReplicationStopped", Streaming(0), Streaming(1)),
        new("SlotKeepsWal", Slot(501), Slot(500)),
        new(
            "SlotLost",
            ["""pg_replication_slot_wal_status{$,wal_status="lost"} 1x999"""],
            ["""pg_replication_slot_wal_status{$,wal_status="extended"} 1x999"""]
        ),
        new("ArchiveFails", ["pg_stat_archiver_failed_count{$} 0+1x999"], ["pg_stat_archiver_failed_count{$} 0x5 7x999"], 30),
        new("EtcdWithoutLeader", ["etcd_server_has_leader{$} 0x999"], ["etcd_server_has_leader{$} 1x999"]),
        new("EtcdWithoutSpare", Etcd(1, 1, 0), Etcd(1, 1, 1)),
        new(
            "EtcdLeaderChangesOften",
            ["etcd_server_leader_changes_seen_total{$} 1+1x999"],
            ["etcd_server_leader_changes_seen_total{$} 1x20 5x999"],
            60
        ),
        new("EtcdDiskSlow", Fsync("0.128"), Fsync("0.064")),
        new(
            "EtcdNearlyFull",
            ["etcd_mvcc_db_total_size_in_bytes{$} 1717986917x999"],
            ["etcd_mvcc_db_total_size_in_bytes{$} 1717986916x999"]
        ),
        // The time of a test begins at 0.
        new("EtcdNotReached", ["patroni_dcs_last_seen{$} 0x999"], ["patroni_dcs_last_seen{$} -5+60x999"]),
        new("FailsafeMode", ["patroni_failsafe_mode_is_active{$} 1x999"], ["patroni_failsafe_mode_is_active{$} 0x999"]),
        new("ConnectionsNearLimit", Backends("client backend", 541), [.. Backends("client backend", 540), .. Backends("walsender", 9)]),
        new("PoolerNearLimit", ["pgbouncer_used_clients{$} 9001x999"], ["pgbouncer_used_clients{$} 9000x999"]),
        new("PoolFull", Pool(20, 1), Pool(20, 0)),
        new("PoolFull", Pool(2, 1), Pool(0, 1)),
        new("ClientsWaitLong", ["pgbouncer_pools_client_maxwait_seconds{$} 61x999"], ["pgbouncer_pools_client_maxwait_seconds{$} 60x999"]),
        new("ProxyNearLimit", Sessions("primary-clients", 2251), [.. Sessions("replicas-clients", 2250), .. Sessions("pool-reads", 4999)]),
        new(
            "ProxyRefusesClients",
            ["""haproxy_frontend_denied_connections_total{$,proxy="primary-clients"} 0+1x999"""],
            ["""haproxy_frontend_denied_connections_total{$,proxy="status"} 0+1x999"""]
        ),
        new("ProxySeesNoLeader", Servers("primary", 0), [.. Servers("primary", 1), .. Servers("replicas", 0)]),
        new("ProxySeesNoReplica", Servers("replicas", 0), [.. Servers("replicas", 1), .. Servers("primary", 0)]),
        new("TransactionRunsLong", Transaction("active", 3601), Transaction("active", 3600)),
        new("TransactionIdle", Transaction("idle in transaction", 601), Transaction("active", 3600)),
        new(
            "SessionsWaitForLocks",
            [
                """pg_stat_activity_count{$,wait_event_type="Lock",datname="a"} 4x999""",
                """pg_stat_activity_count{$,wait_event_type="Lock"} 2x999""",
            ],
            ["""pg_stat_activity_count{$,wait_event_type="Lock"} 5x999""", """pg_stat_activity_count{$,wait_event_type="Client"} 99x999"""]
        ),
        new("Deadlocks", ["pg_stat_database_deadlocks{$} 0+1x999"], ["pg_stat_database_deadlocks{$} 9x20 13x999"], 60),
        new("VacuumBehind", Frozen(400000001), Frozen(400000000)),
        new("WraparoundNear", Frozen(1500000001), Frozen(1500000000)),
        new(
            "CheckpointsTooOften",
            ["pg_stat_checkpointer_num_requested_total{$} 0+1x999"],
            ["pg_stat_checkpointer_num_requested_total{$} 0x20 25x999"],
            60
        ),
        new("DiskNearlyFull", Disk("9.9"), Disk("10")),
        // From half of it within two hours, and within eight days.
        new("DiskFillsUp", Disk("50-0.02"), Disk("50-0.004"), 480),
        // The time of a test begins at 0.
        new("ClockSkew", ["hapostgres_host_time_seconds{$} 4+60x999"], ["hapostgres_host_time_seconds{$} -3+60x999"]),
        new("ClockSkew", ["hapostgres_host_time_seconds{$} -4+60x999"], ["hapostgres_host_time_seconds{$} 3+60x999"]),
        new("CertificateEnds", Certificate(30), Certificate(31)),
        new("VersionsDiffer", Versions(170012), [.. Versions(170011), """etcd_server_version{$,server_version="3.5.16"} 1x999"""]),
        new("RepositoryNotRead", [Repository], [Repository, "hapostgres_repository_read_time_seconds{$} 0x999"]),
        new(
            "BackupMissing",
            ["hapostgres_repository_read_time_seconds{$} 0x999"],
            ["hapostgres_repository_read_time_seconds{$} 0x999", """hapostgres_backup_end_time_seconds{$,kind="any"} 0x999"""]
        ),
        new("BackupLate", Due("backup"), Due("verification"), 122),
        new("VerificationFailed", ["hapostgres_verification_passed{$} 0x999"], ["hapostgres_verification_passed{$} 1x999"]),
        new("VerificationLate", Due("verification"), Due("backup"), 1442),
        // Slow attempts that keep failing, and three minutes of failures that have ended.
        new("ArchiveFails", [$"{Failures} 0x2 1x2 2x2 3x2 4x2 5x2"], [$"{Failures} 0x2 3 6 9x99"], 2),
        OfKept("PostgresNotSeen", "pg_up{$,@} 0x999"),
        OfKept("MetricsNotSeen", Proxy, """up{$,@,component="patroni",host="a"} 0x999"""),
        OfKept("PostgresNotRunning", "patroni_postgres_running{$,@} 0x999"),
        OfKept("ReplicationStopped", "patroni_postgres_streaming{$,@} 0x999", "patroni_replica{$,@} 1x999"),
        OfKept("ReplicaLags", "patroni_xlog_location{$} 5000000000x999", "patroni_xlog_replayed_location{$,@} 1x999"),
        new("PostgresNotSeen", [.. Upgrade(), Finished, """pg_up{$,instance="c"} 0x999"""], Upgrade()),
        new("UpgradeUnfinished", Upgrade(), Upgrade(time: 60), 1440),
        new("UpgradeUnfinished", Upgrade(), [.. Upgrade(), Finished], 1440),
        new("LeaderChangesOften", ["patroni_postgres_timeline{$} 9x5 2x5 5x99"], ["patroni_postgres_timeline{$} 9x5 1 2x99"], 20),
        OfStandby("PoolerNotSeen", Proxy, """up{$,component="pgbouncer",host="a"} 0x999"""),
        OfStandby("ArchiveFails", $"{Failures} 0+1x999"),
        OfStandby("BackupMissing", "hapostgres_repository_read_time_seconds{$} 0x999"),
        OfStandby("BackupLate", Due("backup")),
        new("ServiceDrift", [.. Drift(1, 0), Operation("import", 0)], [.. Drift(1, 0), Operation("upgrade", 0)]),
        new("OperationUnfinished", [Operation("import", 7)], [Operation("import", 6)]),
        new("PasswordExpires", Password(30), Password(31)),
        new("ImportStalled", [Imported(0)], [Imported(0), Importer("")]),
        new("ImportStalled", [Imported(-1), Importer(""), Importer("_stalled")], [Imported(-1)]),
        new("ImportStalled", [ImportSlot], [ImportSlot, Importer("")]),
    ];

    private static string Imported(int limit) => $"pg_database_connection_limit{{$,datname=\"app\"}} {limit}x999";

    private static string Importer(string suffix) => $"pg_stat_activity_count{{$,application_name=\"hapostgres_import{suffix}\"}} 1x999";

    private static string[] Members(string metric, int a, int b, int runsOnB = 1) =>
        [
            .. s_roles
                .Where(m => m != metric)
                .SelectMany(static m => new[] { $"{m}{{$,instance=\"a\"}} 0x999", $"{m}{{$,instance=\"b\"}} 0x999" }),
            $"{metric}{{$,instance=\"a\"}} {a}x999",
            $"{metric}{{$,instance=\"b\"}} {b}x999",
            "patroni_postgres_running{$,instance=\"a\"} 1x999",
            $"patroni_postgres_running{{$,instance=\"b\"}} {runsOnB}x999",
        ];

    /// <summary>During an upgrade, the series fire the alert if <c>@</c> is the member b, but not if it is the kept member.</summary>
    private static AlertCase OfKept(string alert, params string[] series)
    {
        return new(alert, Of("b"), Of("c"));

        string[] Of(string member) => [.. Upgrade(), .. series.Select(s => s.Replace("@", $"instance=\"{member}\""))];
    }

    /// <summary>The series fire the alert only after a promotion.</summary>
    private static AlertCase OfStandby(string alert, params string[] series) =>
        new(alert, [.. series, "patroni_standby_leader{$} 1x99 0x999"], [.. series, "patroni_standby_leader{$} 1x999"], 122);

    private static string[] Upgrade(int time = 0) =>
        ["""patroni_primary{$,instance="a"} 1x1999""", $$"""hapostgres_upgrade_time_seconds{$,instance="a",kept="c"} {{time}}x1999"""];

    private static string[] Lag(long bytes) =>
        [
            $"patroni_xlog_location{{$,instance=\"a\"}} {5000000000 + bytes}x999",
            "patroni_xlog_location{$,instance=\"b\"} 0x999",
            // The leader replays nothing.
            "patroni_xlog_replayed_location{$,instance=\"a\"} 0x999",
            "patroni_xlog_replayed_location{$,instance=\"b\"} 5000000000x999",
        ];

    private static string[] Voter(int isVoter, int streams) =>
        [.. Members("patroni_quorum_standby", 0, isVoter), $"patroni_postgres_streaming{{$,instance=\"b\"}} {streams}x999"];

    private static string[] Streaming(int streams) =>
        [
            "patroni_replica{$,instance=\"a\"} 0x999",
            "patroni_postgres_streaming{$,instance=\"a\"} 0x999",
            "patroni_replica{$,instance=\"b\"} 1x999",
            $"patroni_postgres_streaming{{$,instance=\"b\"}} {streams}x999",
        ];

    private static string[] Slot(int bytes) =>
        [
            $"pg_replication_slots_pg_wal_lsn_diff{{$,instance=\"a\",slot_name=\"b\"}} {bytes}x999",
            "pg_settings_max_slot_wal_keep_size_bytes{$,instance=\"a\"} 1000x999",
        ];

    private static string[] Etcd(params int[] leads) =>
        [.. leads.Select(static (l, i) => $"etcd_server_has_leader{{$,instance=\"{i}\"}} {l}x999")];

    private static string[] Fsync(string upTo) =>
        [
            "etcd_disk_wal_fsync_duration_seconds_bucket{$,le=\"0.032\"} 0x999",
            $"etcd_disk_wal_fsync_duration_seconds_bucket{{$,le=\"{upTo}\"}} 0+60x999",
            "etcd_disk_wal_fsync_duration_seconds_bucket{$,le=\"+Inf\"} 0+60x999",
        ];

    private static string[] Backends(string type, int count) =>
        [$"pg_stat_activity_count{{$,instance=\"a\",backend_type=\"{type}\"}} {count}x999"];

    private static string[] Pool(int active, int waiting) =>
        [$"pgbouncer_pools_server_active_connections{{$}} {active}x999", $"pgbouncer_pools_client_waiting_connections{{$}} {waiting}x999"];

    private static string[] Sessions(string port, int count) => [$"haproxy_frontend_current_sessions{{$,proxy=\"{port}\"}} {count}x999"];

    private static string[] Servers(string backend, int count) => [$"haproxy_backend_active_servers{{$,proxy=\"{backend}\"}} {count}x999"];

    private static string[] Transaction(string state, int seconds) =>
        [$"pg_stat_activity_max_tx_duration{{$,backend_type=\"client backend\",state=\"{state}\"}} {seconds}x999"];

    private static string[] Frozen(long age) =>
        [
            $"pg_database_wraparound_age_datfrozenxid_seconds{{$,instance=\"a\",datname=\"app\"}} {age}x999",
            "pg_settings_autovacuum_freeze_max_age{$,instance=\"a\"} 200000000x999",
        ];

    /// <summary>Of a disk of 100 bytes, so many are free.</summary>
    private static string[] Disk(string free) =>
        [$"hapostgres_disk_free_bytes{{$,disk=\"data\"}} {free}x999", "hapostgres_disk_size_bytes{$,disk=\"data\"} 100x999"];

    private static string[] Certificate(int days) =>
        [$"hapostgres_certificate_end_time_seconds{{$,certificate=\"etcd\"}} {days * 86400}x999"];

    /// <summary>Of a member, beside one with 17.11 and one that is not asked in time.</summary>
    private static string[] Versions(int version) =>
        [
            $"patroni_postgres_server_version{{$,instance=\"a\"}} {version}x999",
            "patroni_postgres_server_version{$,instance=\"b\"} 170011x999",
            "patroni_postgres_server_version{$,instance=\"c\"} 0x999",
        ];

    private static string[] Interruptions(int count) => [$"up{{$}} {string.Concat(Enumerable.Repeat("1x3 0 ", count))}1x99"];

    private static string[] Drift(int settings, int secrets) =>
        [
            $"hapostgres_drifted_services{{$,in=\"settings\"}} {settings}x999",
            $"hapostgres_drifted_services{{$,in=\"secrets\"}} {secrets}x999",
        ];

    private static string Operation(string kind, int daysAgo) =>
        $$"""hapostgres_operation_start_time_seconds{$,operation="{{kind}}"} {{-daysAgo * 86400}}x999""";

    private static string[] Password(int days) => [$$"""hapostgres_password_expiration_time_seconds{$,role="app"} {{days * 86400}}x999"""];

    /// <summary>The first two series are those of the previous leader.</summary>
    private static string[] NewLeader(int requested) =>
        [
            """patroni_primary{$,instance="a"} 1x6 stale""",
            """patroni_standby_leader{$,instance="a"} 0x6 stale""",
            """patroni_primary{$,instance="b"} 0x6 1x99""",
            """patroni_standby_leader{$,instance="b"} 0x99""",
            $$"""hapostgres_leader_requested{$,leader="b"} _x7 {{requested}}x99""",
        ];

    private static string[] Due(string what) => [$"hapostgres_due_time_seconds{{$,of=\"{what}\"}} 0x1999"];
}
