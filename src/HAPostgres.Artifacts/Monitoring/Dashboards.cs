namespace HAPostgres.Artifacts.Monitoring;

/// <summary>
/// What to look at first, and a dashboard for each part of the cluster. While the cluster works nothing is empty but what a first restore
/// has to prove.
/// </summary>
internal static class Dashboards
{
    private const string Member = "{{instance}}",
        Host = "{{host}}",
        Rate = "[$__rate_interval]";

    public static IEnumerable<Artifact> Render(ClusterTopology topology)
    {
        yield return DashboardFile.Render("monitoring/dashboard.json", "cluster", "PostgreSQL cluster overview", AtAGlance(topology));
        yield return DashboardFile.Render(
            "monitoring/dashboard-postgresql.json",
            "postgresql",
            "PostgreSQL",
            PostgreSql(topology.Postgres)
        );
        yield return DashboardFile.Render("monitoring/dashboard-connections.json", "connections", "Pools and proxies", Connections());
        yield return DashboardFile.Render("monitoring/dashboard-failover.json", "failover", "Patroni and etcd", Failover(topology));
        if (topology.Backup is { } backup)
            yield return DashboardFile.Render(
                "monitoring/dashboard-backups.json",
                "backups",
                "Backups",
                Backups(topology.Objectives, backup)
            );
    }

    private static Panel[] AtAGlance(ClusterTopology topology) =>
        [
            new("Leader", "short", ("patroni_primary{$} == 1", Member)) { Colours = Colours.Neutral, ShowsName = true },
            new("Running members", "short", ("sum(patroni_postgres_running{$})", ""))
            {
                Colours = Colours.GoodFrom(topology.Patroni.Members.Count),
            },
            new("Synchronous replicas", "short", ("sum(patroni_sync_standby{$} + patroni_quorum_standby{$})", ""))
            {
                Colours = Colours.GoodFrom(1),
                About = "Replicas that can be promoted without data loss. Always 0 with asynchronous replication.",
            },
            new("Timeline", "short", ("max(patroni_postgres_timeline{$})", ""))
            {
                Colours = Colours.Neutral,
                About = "Increases with each leader change.",
            },
            new("Healthy etcd members", "short", ("sum(etcd_server_has_leader{$})", ""))
            {
                Colours = Colours.GoodFrom(topology.Etcd.Quorum),
            },
            new("Alerts", "short", ("count(ALERTS{$,alertstate=\"firing\"}) or vector(0)", "")) { Colours = Colours.BadFrom(1) },
            BehindTheLeader(),
            new(
                "Transactions",
                "ops",
                (
                    $"sum by (instance) (rate(pg_stat_database_xact_commit{{$}}{Rate}) + rate(pg_stat_database_xact_rollback{{$}}{Rate}))",
                    Member
                )
            ),
            new(
                "PostgreSQL connections",
                "short",
                ("sum by (instance) (pg_stat_activity_count{$,backend_type=\"client backend\"})", Member),
                ("max(pg_settings_max_connections{$})", "max_connections")
            ),
            new("Waiting pool clients", "short", ("sum by (host) (pgbouncer_pools_client_waiting_connections{$})", Host)),
            new("Active pool connections", "short", ("sum by (host) (pgbouncer_pools_server_active_connections{$})", Host)),
            new(
                "Oldest transaction",
                "s",
                ("max by (instance) (pg_stat_activity_max_tx_duration{$,backend_type=\"client backend\"})", Member)
            ),
            new("Total database size", "bytes", ("sum by (instance) (pg_database_size_bytes{$})", Member)),
            new("WAL size", "bytes", ("pg_wal_size_bytes{$}", Member)),
            new(
                "Free disk space",
                "percentunit",
                ("hapostgres_disk_free_bytes{$} / hapostgres_disk_size_bytes{$}", $"{Member} {{{{disk}}}}")
            ),
        ];

    private static Panel BehindTheLeader() =>
        new(
            "Replication lag",
            "bytes",
            (
                "clamp_min(max by (cluster) (patroni_xlog_location{$}) "
                    + "- on (cluster) group_right () (patroni_xlog_replayed_location{$} > 0), 0)",
                Member
            )
        )
        {
            About = "WAL that a replica has not replayed yet.",
        };

    private static IReadOnlyList<Panel> PostgreSql(PostgresTopology postgres) =>
        [
            new(
                "Rows read",
                "rowsps",
                (
                    $"sum by (instance) (rate(pg_stat_database_tup_fetched{{$}}{Rate}) + rate(pg_stat_database_tup_returned{{$}}{Rate}))",
                    Member
                )
            ),
            new(
                "Rows written",
                "rowsps",
                ($"sum(rate(pg_stat_database_tup_inserted{{$}}{Rate}))", "inserted"),
                ($"sum(rate(pg_stat_database_tup_updated{{$}}{Rate}))", "updated"),
                ($"sum(rate(pg_stat_database_tup_deleted{{$}}{Rate}))", "deleted")
            ),
            new("WAL written", "Bps", ($"sum(rate(patroni_xlog_location{{$}}{Rate}))", "leader")),
            new("Sessions", "short", ("sum by (state) (pg_stat_activity_count{$,backend_type=\"client backend\"})", "{{state}}")),
            new("Locks", "short", ("sum by (mode) (pg_locks_count{$}) > 0", "{{mode}}")),
            new("Deadlocks per hour", "short", ("sum by (instance) (increase(pg_stat_database_deadlocks{$}[1h]))", Member)),
            new("Blocks read (shared_buffers misses)", "ops", ($"sum by (instance) (rate(pg_stat_database_blks_read{{$}}{Rate}))", Member)),
            new("Temporary files", "Bps", ($"sum by (instance) (rate(pg_stat_database_temp_bytes{{$}}{Rate}))", Member))
            {
                About = "Data written by sorts and joins that exceed work_mem.",
            },
            new("Database size", "bytes", ("max by (datname) (pg_database_size_bytes{$})", "{{datname}}")),
            new(
                "Transaction ID usage",
                "percentunit",
                ("max by (datname) (pg_database_wraparound_age_datfrozenxid_seconds{$}) / 2.1e9", "{{datname}}")
            )
            {
                About = "At 100%, PostgreSQL stops accepting writes to prevent wraparound. Autovacuum lowers this value.",
            },
            .. postgres.Version >= 17
                ?
                [
                    new Panel(
                        "Checkpoints per hour",
                        "short",
                        ("sum(increase(pg_stat_checkpointer_num_timed_total{$}[1h]))", "timed"),
                        ("sum(increase(pg_stat_checkpointer_num_requested_total{$}[1h]))", "requested")
                    ),
                ]
                : Array.Empty<Panel>(),
            new("WAL retained by slots", "bytes", ("pg_replication_slots_pg_wal_lsn_diff{$}", $"{Member} {{{{slot_name}}}}")),
        ];

    private static IReadOnlyList<Panel> Connections() =>
        [
            new("PgBouncer client connections", "short", ("pgbouncer_used_clients{$}", Host)),
            new("Longest wait for a connection", "s", ("max by (host) (pgbouncer_pools_client_maxwait_seconds{$})", Host)),
            new(
                "PgBouncer server connections",
                "short",
                ("sum(pgbouncer_pools_server_active_connections{$})", "active"),
                ("sum(pgbouncer_pools_server_idle_connections{$} + pgbouncer_pools_server_used_connections{$})", "idle")
            ),
            new("Pooled queries", "ops", ($"sum by (database) (rate(pgbouncer_stats_queries_pooled_total{{$}}{Rate}))", "{{database}}")),
            new(
                "Time spent in queries",
                "short",
                ($"sum by (database) (rate(pgbouncer_stats_queries_duration_seconds_total{{$}}{Rate}))", "{{database}}")
            )
            {
                About = "Query time per second, which equals the average number of active connections.",
            },
            new(
                "Time spent waiting",
                "short",
                ($"sum by (database) (rate(pgbouncer_stats_client_wait_seconds_total{{$}}{Rate}))", "{{database}}")
            )
            {
                About = "Wait time per second, which equals the average number of waiting clients.",
            },
            new(
                "HAProxy connections",
                "short",
                ("sum by (proxy) (haproxy_frontend_current_sessions{$,proxy=~\"primary-clients|replicas-clients\"})", "{{proxy}}")
            ),
            new(
                "HAProxy traffic to clients",
                "Bps",
                (
                    $"sum by (proxy) (rate(haproxy_frontend_bytes_out_total{{$,proxy=~\"primary-clients|replicas-clients\"}}{Rate}))",
                    "{{proxy}}"
                )
            ),
            new("Rejected connections", "ops", ($"sum by (host) (rate(haproxy_frontend_denied_connections_total{{$}}{Rate}))", Host))
            {
                About = "Connections from addresses that exceed haproxy.maxConnectionsPerSource.",
            },
            new("Available leaders per proxy", "short", ("haproxy_backend_active_servers{$,proxy=\"primary\"}", Host)),
            new("Available replicas per proxy", "short", ("haproxy_backend_active_servers{$,proxy=\"replicas\"}", Host)),
        ];

    private static IReadOnlyList<Panel> Failover(ClusterTopology topology) =>
        [
            new("Maximum write downtime after a host failure", "s", ("max(hapostgres_failover_limit_seconds{$})", ""))
            {
                Colours = Colours.Neutral,
                About = "Calculated from the settings.",
            },
            new("Time to certificate expiration", "s", ("min(hapostgres_certificate_end_time_seconds{$}) - time()", ""))
            {
                Colours = Colours.GoodFrom(30 * 86400),
            },
            new("Version", "short", ("hapostgres_version_info{$}", "{{version}}")) { Colours = Colours.Neutral, ShowsName = true },
            new("Patroni leader", "short", ("patroni_primary{$} + patroni_standby_leader{$}", Member)),
            BehindTheLeader(),
            new("Time since Patroni last reached etcd", "s", ("timestamp(patroni_dcs_last_seen{$}) - patroni_dcs_last_seen{$}", Member))
            {
                About = $"The leader lock expires after {topology.Patroni.Ttl} (patroni.ttl).",
            },
            new("etcd leader", "short", ("etcd_server_is_leader{$}", Member)),
            new("etcd elections per hour", "short", ("max(increase(etcd_server_leader_changes_seen_total{$}[1h]))", "elections")),
            new(
                "etcd fsync latency (p99)",
                "s",
                ($"histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{{$}}{Rate}))", Member)
            )
            {
                About = $"Latency above {topology.Etcd.HeartbeatInterval} (etcd.heartbeatInterval) can cause elections.",
            },
            new("etcd database size", "bytes", ("etcd_mvcc_db_total_size_in_bytes{$}", Member)),
            new("Pending etcd proposals", "short", ("etcd_server_proposals_pending{$}", Member)),
            new("Free Docker disk space", "bytes", ("hapostgres_disk_free_bytes{$,disk=\"docker\"}", Host))
            {
                About = "Space available for etcd data, images and logs.",
            },
        ];

    private static IReadOnlyList<Panel> Backups(ObjectivesTopology objectives, BackupTopology backup) =>
        [
            new("Newest backup", "s", ("time() - max(hapostgres_backup_end_time_seconds{$,kind=\"any\"})", ""))
            {
                Colours = Colours.Neutral,
                About = "Time since the newest backup finished.",
            },
            new("Newest full backup", "s", ("time() - max(hapostgres_backup_end_time_seconds{$,kind=\"full\"})", ""))
            {
                Colours = Colours.Neutral,
            },
            new("Last WAL archived", "s", ("min(pg_stat_archiver_last_archive_age{$})", ""))
            {
                Colours = Colours.BadFrom(2 * objectives.RecoveryPoint.Seconds),
                About = "Time since the last WAL file was archived. The cluster can be restored up to that point.",
            },
            .. backup.Verify is null
                ? Array.Empty<Panel>()
                :
                [
                    new("Backup verification", "short", ("min(hapostgres_verification_passed{$})", ""))
                    {
                        Colours = Colours.GoodFrom(1),
                        About = "1 if the last verification of every repository passed. Empty until the first verification.",
                    },
                    new("Restore duration", "s", ("max(hapostgres_restore_duration_seconds{$})", ""))
                    {
                        Colours = objectives.RestoreTime is { } limit ? Colours.BadFrom(limit.Seconds) : Colours.Neutral,
                        About = "Measured during the last verification. Empty until the first verification.",
                    },
                ],
            new("Age of the newest backup", "s", ("time() - hapostgres_backup_end_time_seconds{$}", $"{Member} {{{{kind}}}}")),
            new("WAL files archived", "ops", ($"rate(pg_stat_archiver_archived_count{{$}}{Rate})", Member)),
            new("Failed archive attempts", "ops", ($"rate(pg_stat_archiver_failed_count{{$}}{Rate})", Member)),
            new("WAL on the members", "bytes", ("pg_wal_size_bytes{$}", Member)) { About = "WAL accumulates while archiving fails." },
            .. backup.Repositories.All(static r => r.IsRemote)
                ? Array.Empty<Panel>()
                : [new Panel("Free repository disk space", "bytes", ("hapostgres_disk_free_bytes{$,disk=\"repository\"}", Member))],
        ];
}
