using HAPostgres.Cluster;

namespace HAPostgres.Faults.Running;

/// <summary>Computes when a fault begins and ends.</summary>
internal static class FaultTiming
{
    /// <summary>How long each client must have worked after a failover.</summary>
    private static readonly TimeSpan s_resumed = TimeSpan.FromSeconds(2);

    /// <summary>Spreads the runs of a fault evenly over the period in which the leader renews its lease.</summary>
    /// <param name="run">Begins at 0.</param>
    /// <returns>A fraction of that period.</returns>
    public static double Phase(int run, int runs) => (run + 0.5) / runs;

    /// <summary>Returns the first moment with the given phase that is not before <paramref name="earliest"/>.</summary>
    public static TimeSpan Injection(TimeSpan renewal, TimeSpan period, double phase, TimeSpan earliest) =>
        renewal + (period * (Math.Ceiling(((earliest - renewal) / period) - phase) + phase));

    /// <summary>Whether a later timeline has acknowledged a write, and every client has worked for two seconds since then.</summary>
    /// <param name="clients">The acknowledged attempts of each client, in order.</param>
    public static bool HaveResumed(IReadOnlyList<Attempt[]> clients, int formerTimeline) =>
        clients.SelectMany(static c => c).Where(a => a.Timeline > formerTimeline).MinBy(static a => a.Ended) is { } failover
        && clients.All(c => c.FirstOrDefault(a => a.Ended >= failover.Ended) is { } first && c[^1].Ended - first.Ended >= s_resumed);
}
