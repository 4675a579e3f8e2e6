using System.Collections.Immutable;

namespace HAPostgres.InMemory;

/// <summary>A member's data directory.</summary>
/// <param name="Primary">Whether the member last ran as the primary.</param>
/// <param name="Incomplete">Whether Patroni replaces the data instead of starting it.</param>
internal sealed record MemberDisk(Wal Wal, Witness Witness, bool Primary = false, bool Incomplete = false)
{
    public static MemberDisk Empty { get; } = new(Wal.None, new());

    public bool IsEmpty => Wal.Timeline == 0;

    public bool IsUsable => !IsEmpty && !Incomplete;
}

/// <summary>Models hapg_agent/election/witness.py. The same type holds etcd's copy, which adds the term and the confirmation.</summary>
internal sealed record Witness(int Count = 0, bool Unverified = false, string Diverged = "", int Term = 0, bool Confirmed = false)
{
    public ImmutableDictionary<string, int> Seen { get; init; } = [];

    public Earlier Before { get; init; } = new(0, []);

    public bool IsForgotten(Witness? stored) => (stored?.Count ?? 0) < Count;

    public bool IsRestored(Witness? stored) => stored?.Count > Count + 1;

    public Witness Advance(Witness? stored) => this with { Count = IsRestored(stored) ? stored!.Count : Count + 1 };

    public Witness Doubt(int timeline) => Unverified ? this : this with { Before = new(timeline, Seen), Seen = [], Unverified = true };

    public Witness Trust() => this with { Unverified = false, Diverged = "" };

    public int TimelineKnownTo(string name, Witness? leader) =>
        leader?.Before.Counts.GetValueOrDefault(name, -1) - Before.Counts.GetValueOrDefault(name, Count) is >= 0 and <= 2
            ? leader!.Before.Timeline
            : 0;

    internal sealed record Earlier(int Timeline, ImmutableDictionary<string, int> Counts);
}
