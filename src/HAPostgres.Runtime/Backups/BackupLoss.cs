using System.Text.Json;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Repositories;

namespace HAPostgres.Runtime.Backups;

/// <summary>The backups that have disappeared from a repository before they expired.</summary>
/// <param name="Backups">At least one, oldest first.</param>
/// <param name="RestorableSince">The end of the oldest usable backup that remains; null if there is none.</param>
/// <param name="IsReplaced">Whether the repository has a usable backup that is newer than all lost backups.</param>
internal sealed record BackupLoss(string Repository, IReadOnlyList<LostBackup> Backups, DateTimeOffset? RestorableSince, bool IsReplaced)
{
    /// <returns>Null if no backup is lost.</returns>
    public static BackupLoss? Of(string repository, IReadOnlyList<LostBackup> lost, BackupSet set)
    {
        if (lost.Count == 0)
            return null;
        StoredBackup[] usable = [.. set.RestorableOf(repository)];
        return new(repository, lost, usable.FirstOrDefault()?.Stop, usable.Any(b => b.Stop > lost[^1].Stop));
    }

    public string Describe()
    {
        string which = Backups is [var only]
            ? $"{only.Label} of {StoredBackup.Utc(only.Stop)}"
            : $"the oldest is {Backups[0].Label} of {StoredBackup.Utc(Backups[0].Stop)}, the newest is {Backups[^1].Label}";
        string remaining = RestorableSince is { } since
            ? $"Recovery from this repository is possible only to times since {StoredBackup.Utc(since)}"
            : "Recovery from this repository is not possible until a new backup finishes";
        string noticed = StoredBackup.Utc(Backups.Max(static b => b.Noticed));
        return $"the repository has lost {Plural.Of(Backups.Count, "backup")} ({which}), detected at {noticed}. {remaining}";
    }
}

/// <param name="Stop">When the backup finished.</param>
/// <param name="Noticed">When the backup was first found to be missing.</param>
internal sealed record LostBackup(string Label, DateTimeOffset Stop, DateTimeOffset Noticed)
{
    public static LostBackup Read(JsonElement entry) =>
        new(
            entry.GetProperty("label").GetString()!,
            DateTimeOffset.FromUnixTimeSeconds(entry.GetProperty("stop").GetInt64()),
            DateTimeOffset.FromUnixTimeSeconds(entry.GetProperty("noticed").GetInt64())
        );
}
