namespace HAPostgres.Runtime.Cluster;

/// <summary>Parameters that a standby must not have lower than its primary. Patroni starts a standby with the higher value.</summary>
internal static class PrimaryLimits
{
    public static IReadOnlyList<string> Names { get; } =
    ["max_connections", "max_locks_per_transaction", "max_prepared_transactions", "max_wal_senders", "max_worker_processes"];

    public static bool IsInherited(string name, string running, string configured) =>
        Names.Contains(name) && long.TryParse(running, out long actual) && long.TryParse(configured, out long wanted) && actual > wanted;
}
