using HAPostgres.Cluster;
using HAPostgres.Faults.Results;

namespace HAPostgres.Faults.Series;

/// <summary>A fault of a series that has happened, by the clock of all ledgers.</summary>
/// <param name="What">And to whom.</param>
/// <param name="Healed">When its healing began.</param>
internal sealed record SeriesEvent(string What, TimeSpan Injected, TimeSpan Healed)
{
    /// <inheritdoc cref="SeriesGap.MayWait"/>
    public bool MayWait { get; init; }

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
        )
        {
            MayWait = MayWait,
        };

    /// <summary>The longest wait for one pooler that reaches into this event, less the time in which faults lasted.</summary>
    /// <param name="answers">When the pooler of each host answered.</param>
    /// <param name="faults">All so far: a wait may have begun with an earlier one.</param>
    public PoolerGap SlowestPooler(TimeSpan next, ILookup<string, TimeSpan> answers, IReadOnlyList<SeriesEvent> faults) =>
        answers
            .SelectMany(host =>
                host.Zip(host.Skip(1).Append(next), static (from, to) => (From: from, To: to))
                    .Where(wait => wait.To > Injected)
                    .Select(wait => faults.Aggregate(wait.To - wait.From, (left, fault) => left - fault.Within(wait.From, wait.To)))
                    .Select(healed => new PoolerGap(host.Key, Seconds(healed)))
            )
            .MaxBy(static gap => gap.Seconds)!;

    private TimeSpan Within(TimeSpan from, TimeSpan to) =>
        new(Math.Max(0, Math.Min(to.Ticks, Healed.Ticks) - Math.Max(from.Ticks, Injected.Ticks)));

    private static double Seconds(TimeSpan time) => Math.Round(time.TotalSeconds, 2);
}
