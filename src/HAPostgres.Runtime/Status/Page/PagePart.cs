using System.Diagnostics.CodeAnalysis;

namespace HAPostgres.Runtime.Status.Page;

/// <summary>
/// A part of the page. After a look that failed it keeps what was seen before, with the reason beside it, so that neither an old state
/// passes for the present one nor a failed look for an empty part.
/// </summary>
/// <param name="Rows">What was seen last; null where it never was.</param>
/// <param name="Seen">When that was.</param>
/// <param name="Unseen">Why the last look saw nothing; null where it did.</param>
internal sealed record PagePart<T>(IReadOnlyList<T>? Rows, DateTimeOffset? Seen, string? Unseen)
{
    public static PagePart<T> NotYet { get; } = new(null, null, "loading");

    public PagePart<T> Next(Observation<IReadOnlyList<T>> look, DateTimeOffset at) =>
        look.IsSeen(out IReadOnlyList<T>? rows, out string? reason) ? new(rows, at, null) : this with { Unseen = reason };

    /// <summary>Gives the rows, where the last look saw them.</summary>
    public bool IsCurrent([NotNullWhen(true)] out IReadOnlyList<T>? rows)
    {
        rows = Unseen is null ? Rows : null;
        return rows is not null;
    }
}
