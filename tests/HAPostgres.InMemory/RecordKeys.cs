using System.Collections.Immutable;
using HAPostgres.Runtime.Etcd;

namespace HAPostgres.InMemory;

/// <summary>The cluster's keys in etcd. Models hapg_agent/election/record.py.</summary>
internal sealed record RecordKeys
{
    /// <summary>Whether the key 'status' exists.</summary>
    public bool Exists { get; init; }

    public string? Leader { get; init; }

    public bool HasConfiguration { get; init; }

    public bool IsInitialized { get; init; }

    /// <summary>The members whose Patroni is registered.</summary>
    public ImmutableHashSet<string> Members { get; init; } = [];

    /// <summary>The members that the key 'sync' excludes from a promotion, because they have missed a commit.</summary>
    public ImmutableHashSet<string> Outdated { get; init; } = [];

    public string? Decision { get; init; }

    public bool HasConfirmation { get; init; }

    public ImmutableSortedDictionary<string, Comparison.Report> Reports { get; init; } =
        ImmutableSortedDictionary.Create<string, Comparison.Report>(StringComparer.Ordinal);

    public ImmutableDictionary<string, Witness> Witnesses { get; init; } = [];

    public bool IsWaived => !Exists && Decision is "";

    public bool IsConfirmed(string reader, int term, IReadOnlyCollection<string> members) =>
        HasConfirmation
        || Witnesses.Values.Any(w => w.Term == term && w.Confirmed)
        || !HasConfiguration
        || 2 * members.Count(m => m != reader && Witnesses.TryGetValue(m, out Witness? w) && w.Term != term) <= members.Count;

    public Comparison.Verdict Verdict(IEnumerable<string> members) =>
        !Exists && Comparison.Eligible(Reports).Contains(Decision) ? new(Decision, []) : Comparison.Decide(members, Reports);

    /// <summary>Deletes Patroni's keys.</summary>
    public RecordKeys Discard() =>
        new()
        {
            Decision = Decision,
            HasConfirmation = HasConfirmation,
            Reports = Reports,
            Witnesses = Witnesses,
        };

    public RecordKeys WithoutElection() => this with { Decision = null, HasConfirmation = false, Reports = Reports.Clear() };

    public RecordKeys Select(string member) => (Exists ? Discard() : this) with { Witnesses = [], Decision = member };

    public RecordKeys Waive() => this with { Exists = false, Leader = null, IsInitialized = false, Outdated = [], Decision = "" };

    /// <summary>Models read in hapg_agent/patroni/election.py.</summary>
    public ClusterRecord Read(IEnumerable<string> members, string configuration)
    {
        string[] waiting = [.. Reports.Keys.Where(m => Reports[m].Waiting)];
        var diverged = Witnesses
            .Where(static w => w.Value.Diverged.Length > 0)
            .ToDictionary(static w => w.Key, static w => w.Value.Diverged);
        bool lost = Exists
            ? Leader is null && waiting.Any(m => !diverged.ContainsKey(m) || Members.IsEmpty)
            : !IsWaived && (!Reports.IsEmpty || !IsInitialized);
        (string? candidate, Dictionary<string, string> obstacles) = Verdict(members);
        return new(lost, HasConfiguration ? configuration : "", waiting, [.. Comparison.Eligible(Reports)], candidate, obstacles, diverged)
        {
            Unexamined = [.. obstacles.Keys.Except(Reports.Keys)],
            Verified = [.. Witnesses.Keys.Where(m => !Witnesses[m].Unverified)],
        };
    }
}
