using System.Collections.Immutable;

namespace HAPostgres.InMemory;

/// <summary>A member's history. The position of a record is its index.</summary>
internal sealed record Wal(ImmutableList<Wal.Entry> Entries)
{
    public static Wal None { get; } = new([]);

    /// <summary>0 if there are no records.</summary>
    public int Timeline => Entries is [.., var last] ? last.Timeline : 0;

    public IEnumerable<int> Commits => Entries.Where(static e => e.IsCommit).Select(static e => e.Id);

    /// <summary>The lines of the timeline's history file.</summary>
    public string[] Forks => [.. Entries.Select(static e => e.Timeline).Distinct().SkipLast(1).Select(t => $"{t}\t{End(t)}")];

    public bool IsPrefixOf(Wal other) => Entries.IsEmpty || other.Entries.ElementAtOrDefault(Entries.Count - 1) == Entries[^1];

    /// <summary>Models explain in hapg_agent/election/divergence.py.</summary>
    /// <returns>Why this history may have commits that the leader lacks, or an empty string.</returns>
    public string Divergence(Wal leader, int knownTimeline)
    {
        if (Timeline < knownTimeline)
            return "";
        if (!leader.Entries.Exists(e => e.Timeline == Timeline) || !leader.Forks.Take(Forks.Length).SequenceEqual(Forks))
            return $"its timeline {Timeline} is not in the leader's history";
        int fork = leader.End(Timeline),
            last = Math.Min(fork, Entries.Count) - 1;
        if (Entries.Count > fork && Timeline == leader.Timeline)
            return $"its WAL continues after the leader's position on timeline {Timeline}";
        if (Entries.Skip(fork).Any(static e => e.IsCommit))
            return $"it has commits after the leader left timeline {Timeline}";
        return Entries[last] == leader.Entries[last] ? "" : $"its WAL differs from the leader's, although both are timeline {Timeline}";
    }

    private int End(int timeline) => Entries.FindLastIndex(e => e.Timeline == timeline) + 1;

    /// <param name="Id">Unique, so that two histories can differ on timelines with the same number.</param>
    internal sealed record Entry(int Timeline, int Id, bool IsCommit);
}
