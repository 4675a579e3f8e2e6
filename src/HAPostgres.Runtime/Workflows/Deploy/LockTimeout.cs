namespace HAPostgres.Runtime.Workflows.Deploy;

/// <summary>Explains a statement that was cancelled by the <c>lock_timeout</c> of hapg_agent/cluster.py.</summary>
internal static class LockTimeout
{
    /// <returns>Null if the error has another cause.</returns>
    public static string? Remedy(string error) =>
        error.Contains("lock timeout", StringComparison.Ordinal)
            ? "Another transaction held a lock, and the statement was canceled so that it does not block applications. Find the "
                + "transaction with \"SELECT pid, datname, usename, xact_start FROM pg_stat_activity ORDER BY xact_start\" in 'psql', "
                + "wait for it or terminate it, then run the command again."
            : null;
}
