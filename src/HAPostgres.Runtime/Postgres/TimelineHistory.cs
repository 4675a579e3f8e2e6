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

    /// <param name="timeline">The current one, in decimal digits.</param>
    /// <param name="past">Words of the form TIMELINE@POSITION.</param>
    public static TimelineHistory Parse(string timeline, string past) =>
        new(
            long.Parse(timeline, CultureInfo.InvariantCulture),
            [
                .. past.Split(' ', StringSplitOptions.RemoveEmptyEntries)
                    .Select(static word => word.Split('@'))
                    .Select(static pair => (long.Parse(pair[0], CultureInfo.InvariantCulture), Bytes(pair[1]))),
            ]
        );

    /// <param name="position">As PostgreSQL writes it, "0/5003830".</param>
    /// <returns>In bytes since the begin of all WAL.</returns>
    public static long Bytes(string position) =>
        position.Split('/') is [var high, var low]
            ? (long.Parse(high, NumberStyles.HexNumber, CultureInfo.InvariantCulture) << 32)
                + long.Parse(low, NumberStyles.HexNumber, CultureInfo.InvariantCulture)
            : throw new FormatException($"{position} is not a valid LSN");

    /// <summary>As PostgreSQL writes a position.</summary>
    public static string Position(long bytes) => string.Create(CultureInfo.InvariantCulture, $"{bytes >> 32:X}/{bytes & 0xFFFFFFFF:X}");
}
