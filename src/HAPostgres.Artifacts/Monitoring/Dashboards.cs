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
        yield return DashboardFile.Render("monitoring/dashboard.json", "cluster", "PostgreSQL cluster at a glance", AtAGlance(topology));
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
            new("Members at work", "short", ("sum(patroni_postgres_running{$})", ""))
            {
                Colours = Colours.GoodFrom(topology.Patroni.Members.Count),
            },
            new("Replicas that may take over", "short", ("sum(patroni_sync_standby{$} + patroni_quorum_standby{$})", ""))
            {
                Colours = Colours.GoodFrom(1),
                About = "Synchronous replicas. Always 0 where replication is asynchronous.",
            },
            new("Timeline", "short", ("max(patroni_postgres_timeline{$})", ""))
            {
                Colours = Colours.Neutral,
                About = "One more after each change of the leader.",
            },
            new("Members of etcd at work", "short", ("sum(etcd_server_has_leader{$})", ""))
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
                "Connections of PostgreSQL",
                "short",
                ("sum by (instance) (pg_stat_activity_count{$,backend_type=\"client backend\"})", Member),
                ("max(pg_settings_max_connections{$})", "max_connections")
            ),
            new("Clients that wait in a pool", "short", ("sum by (host) (pgbouncer_pools_client_waiting_connections{$})", Host)),
            new("Connections of the pools at work", "short", ("sum by (host) (pgbouncer_pools_server_active_connections{$})", Host)),
            new(
                "Oldest transaction",
                "s",
                ("max by (instance) (pg_stat_activity_max_tx_duration{$,backend_type=\"client backend\"})", Member)
            ),
            new("Databases", "bytes", ("sum by (instance) (pg_database_size_bytes{$})", Member)),
            new("WAL", "bytes", ("pg_wal_size_bytes{$}", Member)),
            new(
                "Free part of the disks",
                "percentunit",
                ("hapostgres_disk_free_bytes{$} / hapostgres_disk_size_bytes{$}", $"{Member} {{{{disk}}}}")
            ),
        ];

    private static Panel BehindTheLeader() =>
        new(
            "Behind the leader",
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
            new("Deadlocks within an hour", "short", ("sum by (instance) (increase(pg_stat_database_deadlocks{$}[1h]))", Member)),
            new(
                "Pages read from outside of shared_buffers",
                "ops",
                ($"sum by (instance) (rate(pg_stat_database_blks_read{{$}}{Rate}))", Member)
            ),
            new("Temporary files", "Bps", ($"sum by (instance) (rate(pg_stat_database_temp_bytes{{$}}{Rate}))", Member))
            {
                About = "What sorts and joins write that need more than work_mem.",
            },
            new("Size of each database", "bytes", ("max by (datname) (pg_database_size_bytes{$})", "{{datname}}")),
            new(
                "Transaction ids in use",
                "percentunit",
                ("max by (datname) (pg_database_wraparound_age_datfrozenxid_seconds{$}) / 2.1e9", "{{datname}}")
            )
            {
                About = "At 100 % PostgreSQL takes no writes. Autovacuum gives them back.",
            },
            .. postgres.Version >= 17
                ?
                [
                    new Panel(
                        "Checkpoints within an hour",
                        "short",
                        ("sum(increase(pg_stat_checkpointer_num_timed_total{$}[1h]))", "due"),
                        ("sum(increase(pg_stat_checkpointer_num_requested_total{$}[1h]))", "asked for, such as by max_wal_size")
                    ),
                ]
                : Array.Empty<Panel>(),
            new("WAL that slots keep", "bytes", ("pg_replication_slots_pg_wal_lsn_diff{$}", $"{Member} {{{{slot_name}}}}")),
        ];

    private static IReadOnlyList<Panel> Connections() =>
        [
            new("Clients of the pools", "short", ("pgbouncer_used_clients{$}", Host)),
            new("Longest wait for a connection", "s", ("max by (host) (pgbouncer_pools_client_maxwait_seconds{$})", Host)),
            new(
                "Connections of the pools to PostgreSQL",
                "short",
                ("sum(pgbouncer_pools_server_active_connections{$})", "at work"),
                ("sum(pgbouncer_pools_server_idle_connections{$} + pgbouncer_pools_server_used_connections{$})", "idle")
            ),
            new(
                "Queries through the pools",
                "ops",
                ($"sum by (database) (rate(pgbouncer_stats_queries_pooled_total{{$}}{Rate}))", "{{database}}")
            ),
            new(
                "Time spent in queries",
                "short",
                ($"sum by (database) (rate(pgbouncer_stats_queries_duration_seconds_total{{$}}{Rate}))", "{{database}}")
            )
            {
                About = "Seconds in each second: how many connections are at work on average.",
            },
            new(
                "Time spent waiting",
                "short",
                ($"sum by (database) (rate(pgbouncer_stats_client_wait_seconds_total{{$}}{Rate}))", "{{database}}")
            )
            {
                About = "Seconds in each second: how many clients wait for a connection on average.",
            },
            new(
                "Connections of the proxies",
                "short",
                ("sum by (proxy) (haproxy_frontend_current_sessions{$,proxy=~\"primary-clients|replicas-clients\"})", "{{proxy}}")
            ),
            new(
                "Data to the proxies' clients",
                "Bps",
                (
                    $"sum by (proxy) (rate(haproxy_frontend_bytes_out_total{{$,proxy=~\"primary-clients|replicas-clients\"}}{Rate}))",
                    "{{proxy}}"
                )
            ),
            new("Refused connections", "ops", ($"sum by (host) (rate(haproxy_frontend_denied_connections_total{{$}}{Rate}))", Host))
            {
                About = "Of addresses with more than haproxy.maxConnectionsPerSource.",
            },
            new("Leaders that a proxy sees", "short", ("haproxy_backend_active_servers{$,proxy=\"primary\"}", Host)),
            new("Replicas that a proxy sees", "short", ("haproxy_backend_active_servers{$,proxy=\"replicas\"}", Host)),
        ];

    private static IReadOnlyList<Panel> Failover(ClusterTopology topology) =>
        [
            new("Writes stop after the loss of a host for at most", "s", ("max(hapostgres_failover_limit_seconds{$})", ""))
            {
                Colours = Colours.Neutral,
                About = "Worked out from the settings.",
            },
            new("Certificates end in", "s", ("min(hapostgres_certificate_end_time_seconds{$}) - time()", ""))
            {
                Colours = Colours.GoodFrom(30 * 86400),
            },
            new("Version", "short", ("hapostgres_version_info{$}", "{{version}}")) { Colours = Colours.Neutral, ShowsName = true },
            new("Leads", "short", ("patroni_primary{$} + patroni_standby_leader{$}", Member)),
            BehindTheLeader(),
            new("Patroni saw etcd before", "s", ("timestamp(patroni_dcs_last_seen{$}) - patroni_dcs_last_seen{$}", Member))
            {
                About = $"From {topology.Patroni.Ttl} on (patroni.ttl) a leader has lost its lock.",
            },
            new("Leads etcd", "short", ("etcd_server_is_leader{$}", Member)),
            new("Elections of etcd within an hour", "short", ("max(increase(etcd_server_leader_changes_seen_total{$}[1h]))", "elections")),
            new(
                "etcd's writes to disk, 99 %",
                "s",
                ($"histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{{$}}{Rate}))", Member)
            )
            {
                About = $"Above {topology.Etcd.HeartbeatInterval} (etcd.heartbeatInterval) elections follow.",
            },
            new("Database of etcd", "bytes", ("etcd_mvcc_db_total_size_in_bytes{$}", Member)),
            new("Proposals that etcd has not agreed on", "short", ("etcd_server_proposals_pending{$}", Member)),
            new("Docker's disks", "bytes", ("hapostgres_disk_free_bytes{$,disk=\"docker\"}", Host))
            {
                About = "Free, for etcd, images and logs.",
            },
        ];

    private static IReadOnlyList<Panel> Backups(ObjectivesTopology objectives, BackupTopology backup) =>
        [
            new("Newest backup", "s", ("time() - max(hapostgres_backup_end_time_seconds{$,kind=\"any\"})", ""))
            {
                Colours = Colours.Neutral,
                About = "How old it is.",
            },
            new("Newest full backup", "s", ("time() - max(hapostgres_backup_end_time_seconds{$,kind=\"full\"})", ""))
            {
                Colours = Colours.Neutral,
            },
            new("WAL archived", "s", ("min(pg_stat_archiver_last_archive_age{$})", ""))
            {
                Colours = Colours.BadFrom(2 * objectives.RecoveryPoint.Seconds),
                About = "How long ago. The cluster can be restored up to then.",
            },
            .. backup.Verify is null
                ? Array.Empty<Panel>()
                :
                [
                    new("Proved by a restore", "short", ("min(hapostgres_verification_passed{$})", ""))
                    {
                        Colours = Colours.GoodFrom(1),
                        About = "1 where the last restore of each repository passed. Empty before the first one.",
                    },
                    new("A restore lasts", "s", ("max(hapostgres_restore_duration_seconds{$})", ""))
                    {
                        Colours = objectives.RestoreTime is { } limit ? Colours.BadFrom(limit.Seconds) : Colours.Neutral,
                        About = "By the last proof. Empty before the first one.",
                    },
                ],
            new("Age of the newest backup", "s", ("time() - hapostgres_backup_end_time_seconds{$}", $"{Member} {{{{kind}}}}")),
            new("WAL files archived", "ops", ($"rate(pg_stat_archiver_archived_count{{$}}{Rate})", Member)),
            new("Attempts to archive that failed", "ops", ($"rate(pg_stat_archiver_failed_count{{$}}{Rate})", Member)),
            new("WAL on the members", "bytes", ("pg_wal_size_bytes{$}", Member)) { About = "It grows while a repository takes none." },
            .. backup.Repositories.All(static r => r.IsRemote)
                ? Array.Empty<Panel>()
                : [new Panel("Free in the repositories", "bytes", ("hapostgres_disk_free_bytes{$,disk=\"repository\"}", Member))],
        ];
}
