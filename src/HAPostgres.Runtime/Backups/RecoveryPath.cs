using System.Text.Json.Serialization;

namespace HAPostgres.Runtime.Backups;

/// <summary>The backup and the timeline that hapg_agent/repository/recovery_path.py has selected for a restore.</summary>
/// <param name="Repository">The repository's service.</param>
/// <param name="Number">Its number in pgBackRest's options.</param>
/// <param name="Backup">The label of the backup to begin with.</param>
/// <param name="Damaged">Whether pages with a wrong checksum were met when it was taken; only one that was asked for by its label.</param>
/// <param name="Timeline">The timeline to follow.</param>
/// <param name="Newest">The last WAL file in the archive.</param>
/// <param name="LastTimeline">The last number that a timeline has in an archive.</param>
internal sealed record RecoveryPath(
    [property: JsonRequired] string Repository,
    [property: JsonRequired] int Number,
    [property: JsonRequired] string Backup,
    [property: JsonRequired] bool Damaged,
    [property: JsonRequired] int Timeline,
    [property: JsonRequired] string Newest,
    [property: JsonRequired] int LastTimeline
)
{
    /// <summary>Why the backup is known to be bad; empty if it is not.</summary>
    public string Bad { get; init; } = "";

    /// <summary>Newer backups that lead to the target but are bad, newest first.</summary>
    public IReadOnlyList<SkippedBackup> Skipped { get; init; } = [];

    /// <summary>Names the backup and its known defects.</summary>
    public string Describe() =>
        $"backup {Backup} in {Repository}"
        + (Damaged ? ", which CONTAINS CORRUPT PAGES (the repository's 'logs' list the files)" : "")
        + (Bad.Length > 0 ? $", which FAILED VERIFICATION ({Bad})" : "");

    /// <summary>Another repository may have less WAL. Recovery must then fail, and not end early.</summary>
    public RecoveryPath InsteadOf(RecoveryPath failed) =>
        this with
        {
            Newest = string.CompareOrdinal(Newest[8..], failed.Newest[8..]) < 0 ? failed.Newest : Newest,
            LastTimeline = Math.Max(LastTimeline, failed.LastTimeline),
        };
}

internal sealed record SkippedBackup(string Repository, string Backup, string Reason);
