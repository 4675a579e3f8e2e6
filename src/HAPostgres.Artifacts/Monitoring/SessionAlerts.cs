using static HAPostgres.Artifacts.Monitoring.Alerts;
using static HAPostgres.Artifacts.Monitoring.Severity;

namespace HAPostgres.Artifacts.Monitoring;

/// <summary>What sessions do to each other and to their server.</summary>
internal static class SessionAlerts
{
    private const string Find = "Find the session with `hapg status --queries` or, on a replica, in pg_stat_activity.";

    public static IEnumerable<Alert> Of(PostgresTopology postgres)
    {
        yield return new(
            "TransactionRunsLong",
            Warning,
            default,
            "max by (cluster, instance, datname, usename) (pg_stat_activity_max_tx_duration{$,backend_type=\"client backend\"}) > 3600",
            $"A transaction by {{{{ $labels.usename }}}} in {{{{ $labels.datname }}}} on {Instance} has been open for over an hour",
            "Vacuum cannot remove rows that were deleted after the transaction started.",
            $"{Find} To terminate it, call pg_terminate_backend as the superuser."
        );
        yield return new(
            "TransactionIdle",
            Warning,
            default,
            "max by (cluster, instance, datname, usename) (pg_stat_activity_max_tx_duration{$,state=~\"idle in transaction.*\"}) > 600",
            $"A session of {{{{ $labels.usename }}}} in {{{{ $labels.datname }}}} on {Instance} is idle in transaction",
            "The session holds its locks and occupies a pool connection.",
            $"{Find} Fix the application so that it commits or rolls back, or set idle_in_transaction_session_timeout."
        );
        yield return new(
            "SessionsWaitForLocks",
            Warning,
            FiveMinutes,
            "sum by (cluster, instance) (pg_stat_activity_count{$,wait_event_type=\"Lock\"}) > 5",
            $"{{{{ $value }}}} sessions on {Instance} are waiting for locks",
            "Another session is blocking them.",
            $"{Find} Terminate the first session of the chain, or wait for its transaction to end."
        );
        yield return new(
            "Deadlocks",
            Warning,
            default,
            "increase(pg_stat_database_deadlocks{$}[1h]) > 5",
            $"More than five deadlocks occurred in {{{{ $labels.datname }}}} on {Instance} in the last hour",
            "PostgreSQL aborted one transaction per deadlock.",
            "Find the statements with `hapg logs MEMBER`. Change the application to acquire locks in a consistent order."
        );
        yield return new(
            "VacuumBehind",
            Warning,
            Hour,
            "pg_database_wraparound_age_datfrozenxid_seconds{$} "
                + "> on (cluster, instance) group_left () 2 * pg_settings_autovacuum_freeze_max_age{$}",
            $"Autovacuum is falling behind in {{{{ $labels.datname }}}} on {Instance}",
            "If tables are not frozen in time, PostgreSQL eventually stops accepting writes to prevent transaction ID wraparound.",
            "Check for long-running transactions, prepared transactions and stale replication slots. Then increase "
                + "autovacuum_max_workers and autovacuum_vacuum_cost_limit."
        );
        yield return new(
            "WraparoundNear",
            Critical,
            default,
            "pg_database_wraparound_age_datfrozenxid_seconds{$} > 1.5e9",
            $"Database {{{{ $labels.datname }}}} on {Instance} is approaching transaction ID wraparound",
            "Its transaction ID age exceeds 1.5 billion. PostgreSQL stops accepting writes at about 2.1 billion.",
            "Run VACUUM (FREEZE) in this database now, oldest tables first."
        );
        if (postgres.Version >= 17)
            yield return new(
                "CheckpointsTooOften",
                Warning,
                default,
                "increase(pg_stat_checkpointer_num_requested_total{$}[1h]) > 30",
                $"{Instance} had more than 30 requested checkpoints in the last hour",
                "Frequent checkpoints increase WAL volume through full-page writes.",
                "Increase max_wal_size."
            );
    }
}
