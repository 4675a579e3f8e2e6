using HAPostgres.Runtime.Repositories;

namespace HAPostgres.Runtime.Backups;

/// <summary>All that is known of a cluster's backups at one moment.</summary>
/// <param name="Set">What a member sees, by the network.</param>
/// <param name="Facts">What the host of each repository says of it, by the name of its service.</param>
internal sealed record BackupReport(BackupSet Set, IReadOnlyDictionary<string, Observation<RepositoryFacts>> Facts)
{
    /// <summary>Corrects each of the two sources with the other.</summary>
    public static BackupReport Of(BackupSet set, IReadOnlyDictionary<string, Observation<RepositoryFacts>> facts)
    {
        set = set with
        {
            // pgBackRest reports no fault for a repository that rejects this cluster's WAL.
            Repositories = [.. set.Repositories.Select(r => r with { Fault = FactsOf(r.Name)?.Refusal ?? r.Fault })],
            Backups = [.. set.Backups.Where(b => FactsOf(b.Repository)?.Absent.Contains(b.Label) != true)],
        };
        return new(set, facts.ToDictionary(static f => f.Key, f => MarkOutdated(f.Key, f.Value)));

        RepositoryFacts? FactsOf(string name) => facts.GetValueOrDefault(name)?.Known;

        Observation<RepositoryFacts> MarkOutdated(string name, Observation<RepositoryFacts> read) =>
            read.Known is { Verified: { } last } known
            && IsListed(set, name)
            && !set.Backups.Any(b => b.Repository == name && b.Stop <= last.Ended)
                ? Observation.Seen(known with { Verified = last with { Outdated = true } })
                : read;
    }

    /// <summary>The losses of the repositories whose remaining backups are known.</summary>
    public IEnumerable<BackupLoss> Losses =>
        Facts.Where(f => IsListed(Set, f.Key)).Select(f => BackupLoss.Of(f.Key, f.Value.Known?.Lost ?? [], Set)).OfType<BackupLoss>();

    /// <summary>The repositories that could not be checked for lost backups.</summary>
    public IEnumerable<(string Repository, string Reason)> UnknownLosses =>
        Facts.Where(static f => f.Value.Known?.LossUnknown is not null).Select(static f => (f.Key, f.Value.Known!.LossUnknown!));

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
        && Losses.All(static l => l.IsReplaced)
        && Set.Bad.All(Set.IsReplaced);

    private static bool IsListed(BackupSet set, string repository) => set.Repositories.Any(r => r.Name == repository && !r.Unread);
}
