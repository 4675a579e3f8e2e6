using HAPostgres.Runtime.Repositories;

namespace HAPostgres.Runtime.Backups;

/// <summary>All that is known of a cluster's backups at one moment.</summary>
/// <param name="Set">What a member sees, by the network.</param>
/// <param name="Facts">What the host of each repository says of it, by the name of its service.</param>
internal sealed record BackupReport(BackupSet Set, IReadOnlyDictionary<string, Observation<RepositoryFacts>> Facts)
{
    /// <summary>A repository that takes nothing of this cluster has a fault, also where pgBackRest finds none.</summary>
    public static BackupReport Of(BackupSet set, IReadOnlyDictionary<string, Observation<RepositoryFacts>> facts)
    {
        string? Refusal(string name) =>
            facts.TryGetValue(name, out Observation<RepositoryFacts>? look) && look.IsSeen(out RepositoryFacts? seen, out _)
                ? seen.Refusal
                : null;
        return new(set with { Repositories = [.. set.Repositories.Select(r => r with { Fault = Refusal(r.Name) ?? r.Fault })] }, facts);
    }

    public IEnumerable<VerificationResult> Verified =>
        Facts.Values.Select(static f => f.IsSeen(out RepositoryFacts? facts, out _) ? facts.Verified : null).OfType<VerificationResult>();

    public IEnumerable<(string Repository, ArchiveGap Gap)> MissingWal =>
        Facts.SelectMany(static f => f.Value.IsSeen(out RepositoryFacts? facts, out _) ? facts.Gaps.Select(g => (f.Key, g)) : []);

    /// <summary>Where a backup met damaged pages, as one sentence's part.</summary>
    public string PagesOf(StoredBackup damaged) =>
        Facts.TryGetValue(damaged.Repository, out Observation<RepositoryFacts>? look)
        && look.IsSeen(out RepositoryFacts? facts, out _)
        && facts.Damaged.Count > 0
            ? string.Join("; ", facts.Damaged.Select(static f => f.Text))
            : $"run 'logs {damaged.Repository}' to list the files";

    /// <summary>What could not be read, and why.</summary>
    public IEnumerable<string> Unseen => Facts.SelectMany(static f => f.Value.Unseen(f.Key));

    public bool IsHealthy =>
        Set.Repositories.All(static r => r.Fault is null)
        && Verified.All(static v => v.Passed)
        && !MissingWal.Any()
        && !Unseen.Any()
        && !Set.Damaged.Any()
        && Set.Bad.All(Set.IsReplaced);
}
