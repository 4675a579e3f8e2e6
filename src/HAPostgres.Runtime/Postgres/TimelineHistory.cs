using System.Globalization;

namespace HAPostgres.Runtime.Postgres;

/// <summary>The timelines that a server's WAL went through: each promotion begins one, and each restore to an earlier time.</summary>
/// <param name="Timeline">The current one.</param>
/// <param name="Past">Those before it, oldest first, each with the position at which the next one left it.</param>
internal sealed record TimelineHistory(long Timeline, IReadOnlyList<(long Timeline, long End)> Past)
{
    private IEnumerable<(long Timeline, long End)> All => [.. Past, (Timeline, long.MaxValue)];

    /// <returns>The position up to which both have the same WAL; <see cref="long.MaxValue"/> where neither has left the other.</returns>
    public long SharedWith(TimelineHistory other)
    {
        long shared = 0;
        foreach (((long Timeline, long End) mine, (long Timeline, long End) theirs) in All.Zip(other.All))
        {
            if (mine.Timeline != theirs.Timeline)
                return shared;
            shared = Math.Min(mine.End, theirs.End);
            if (mine.End != theirs.End)
                return shared;
        }
        return shared;
    }

    /// <param name="past">The end of each earlier timeline.</param>
    public static TimelineHistory Of(long timeline, SortedDictionary<long, long> past) =>
        new(timeline, [.. past.Select(static p => (p.Key, p.Value))]);

    /// <summary>As PostgreSQL writes a position.</summary>
    public static string Position(long bytes) => string.Create(CultureInfo.InvariantCulture, $"{bytes >> 32:X}/{bytes & 0xFFFFFFFF:X}");
}
