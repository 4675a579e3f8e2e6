using HAPostgres.Cluster;
using HAPostgres.Faults.Results;

namespace HAPostgres.Faults.Series;

/// <summary>A fault of a series that has happened, by the clock of all ledgers.</summary>
/// <param name="What">And to whom.</param>
/// <param name="Healed">When its healing began.</param>
internal sealed record SeriesEvent(string What, TimeSpan Injected, TimeSpan Healed)
{
    /// <param name="next">When the next event began, or the series was over.</param>
    /// <param name="longestGap">The longest time without a write between two moments.</param>
    /// <param name="ofAll">What all writers tried.</param>
    public SeriesGap Until(TimeSpan next, Func<TimeSpan, TimeSpan, TimeSpan> longestGap, IEnumerable<Attempt> ofAll) =>
        new(
            What,
            Seconds(Healed - Injected),
            Seconds(longestGap(Injected, next)),
            Seconds(longestGap(Healed, next)),
            Seconds(Ledger.LongestGap(ofAll, Injected, next))
        );

    private static double Seconds(TimeSpan time) => Math.Round(time.TotalSeconds, 2);
}
