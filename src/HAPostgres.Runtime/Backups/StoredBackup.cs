using System.Globalization;
using System.Text.Json;

namespace HAPostgres.Runtime.Repositories;

/// <param name="Name">The repository's service.</param>
/// <param name="Fault">What pgBackRest says is wrong; null where nothing is.</param>
public sealed record RepositoryState(string Name, string? Fault)
{
    /// <summary>
    /// Of the database cluster whose backups it holds, as PostgreSQL's control file has it; null where it holds none, or did not say.
    /// </summary>
    public string? SystemId { get; init; }

    /// <summary>Whether what it holds could not be read.</summary>
    public bool Unread { get; init; }
}

/// <param name="Repository">The repository's service.</param>
/// <param name="First">The name of the oldest file.</param>
/// <param name="Last">The name of the newest file.</param>
public sealed record ArchivedWal(string Repository, string First, string Last)
{
    /// <summary>The timeline of the newest file.</summary>
    internal long Timeline => long.Parse(Last.AsSpan(0, 8), NumberStyles.HexNumber, CultureInfo.InvariantCulture);

    /// <summary>Where the newest file begins, in bytes since the begin of all WAL. (Files have 16 MB.)</summary>
    internal long LastBegins =>
        (long.Parse(Last.AsSpan(8, 8), NumberStyles.HexNumber, CultureInfo.InvariantCulture) << 32)
        + (long.Parse(Last.AsSpan(16, 8), NumberStyles.HexNumber, CultureInfo.InvariantCulture) << 24);
}

/// <summary>One backup in one repository.</summary>
/// <param name="Label">pgBackRest's name for it.</param>
/// <param name="Kind">"full", "diff" or "incr".</param>
/// <param name="Start">When it began.</param>
/// <param name="Stop">When it ended: from here on the cluster can be restored to any time.</param>
/// <param name="FirstWal">The first WAL file that it needs.</param>
/// <param name="DatabaseBytes">What a restore writes.</param>
/// <param name="StoredBytes">What it takes in the repository, compressed; without what it shares with earlier ones.</param>
/// <param name="Faulty">Whether pages with a wrong checksum were met.</param>
public sealed record StoredBackup(
    string Repository,
    string Label,
    string Kind,
    DateTimeOffset Start,
    DateTimeOffset Stop,
    string FirstWal,
    long DatabaseBytes,
    long StoredBytes,
    bool Faulty
)
{
    private const string BadWal = "bad-wal";

    /// <summary>The annotations with which a repository's verification marks a backup, as in repository/contents.py.</summary>
    private static readonly string[] s_faults = ["bad-files", BadWal, "bad-restore", "bad-data"];

    /// <summary>Why the backup, or a backup that it depends on, is known to be bad; null if it is not.</summary>
    public string? Bad { get; init; }

    /// <param name="all">The backups of the same repository.</param>
    internal static StoredBackup Read(JsonElement backup, JsonElement all, string repository)
    {
        JsonElement info = backup.GetProperty("info");
        JsonElement time = backup.GetProperty("timestamp");
        return new(
            repository,
            backup.GetProperty("label").GetString()!,
            backup.GetProperty("type").GetString()!,
            DateTimeOffset.FromUnixTimeSeconds(time.GetProperty("start").GetInt64()),
            DateTimeOffset.FromUnixTimeSeconds(time.GetProperty("stop").GetInt64()),
            backup.GetProperty("archive").GetProperty("start").GetString() ?? "",
            info.GetProperty("size").GetInt64(),
            info.GetProperty("repository").GetProperty("delta").GetInt64(),
            backup.IsTrue("error")
        )
        {
            Bad = Finding(backup, s_faults) ?? Inherited(backup, all),
        };
    }

    private static string? Finding(JsonElement backup, IEnumerable<string> keys) =>
        backup.TryGetProperty("annotation", out JsonElement annotations) && annotations.ValueKind == JsonValueKind.Object
            ? keys.Select(k => annotations.TryGetProperty(k, out JsonElement reason) ? reason.GetString() : null)
                .FirstOrDefault(static reason => reason is { Length: > 0 })
            : null;

    // A backup needs the files of its references, but not their WAL.
    private static string? Inherited(JsonElement backup, JsonElement all)
    {
        if (!backup.TryGetProperty("reference", out JsonElement references) || references.ValueKind != JsonValueKind.Array)
            return null;
        HashSet<string?> labels = [.. references.EnumerateArray().Select(static r => r.GetString())];
        return all.EnumerateArray()
            .Where(static b => Finding(b, s_faults.Where(static k => k != BadWal)) is not null)
            .Select(static b => b.GetProperty("label").GetString())
            .Where(labels.Contains)
            .Select(static label => $"it depends on the bad backup {label}")
            .FirstOrDefault();
    }

    internal static string Utc(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture);
}
