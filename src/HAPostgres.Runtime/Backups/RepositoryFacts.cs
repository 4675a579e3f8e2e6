using System.Text.Json;
using HAPostgres.Runtime.Backups;

namespace HAPostgres.Runtime.Repositories;

/// <summary>What only a repository's own side knows of it, at one moment.</summary>
/// <param name="Due">The kind of backup whose time has come and that was not taken yet: "full", "diff" or "incr"; null for none.</param>
/// <param name="DueSince">When its time came; null where it is the first one, which has no time.</param>
/// <param name="Gaps">What the archive of WAL misses.</param>
/// <param name="Verified">What the last verification found; null where there was none.</param>
/// <param name="VerificationDueSince">Since when the next verification is due; null where none is.</param>
public sealed record RepositoryFacts(
    string? Due,
    DateTimeOffset? DueSince,
    IReadOnlyList<ArchiveGap> Gaps,
    VerificationResult? Verified,
    DateTimeOffset? VerificationDueSince
)
{
    /// <summary>
    /// Where the newest backup met pages with a wrong checksum; none in what images say that did not look.
    /// </summary>
    internal IReadOnlyList<DamagedFile> Damaged { get; init; } = [];

    /// <summary>Null for a bucket or an SSH server, and in what images say that did not look.</summary>
    internal RepositoryRoom? Room { get; init; }

    /// <summary>Why nothing of this cluster is written there: the archive is another one's. Null where it is this one's.</summary>
    internal string? Refusal { get; init; }

    /// <summary>The labels of the backups that pgBackRest still lists, although their files were deleted.</summary>
    internal IReadOnlyList<string> Absent { get; init; } = [];

    /// <summary>Oldest first. Empty if the image is from a release that keeps no inventory.</summary>
    internal IReadOnlyList<LostBackup> Lost { get; init; } = [];

    /// <summary>Why it is unknown whether backups were lost; null if it is known.</summary>
    internal string? LossUnknown { get; init; }

    /// <param name="repository">The repository's service.</param>
    /// <param name="json">The result of facts in hapg_agent/repository/schedule.py.</param>
    /// <exception cref="JsonException">The text is not that.</exception>
    internal static RepositoryFacts Parse(string repository, string json)
    {
        JsonElement root = JsonElement.Parse(json);
        return new(
            root.GetProperty("due").GetString(),
            Time(root.GetProperty("dueSince")),
            [.. root.GetProperty("gaps").EnumerateArray().Select(static g => new ArchiveGap(g[0].GetString()!, g[1].GetString()!))],
            root.GetProperty("verified") is { ValueKind: JsonValueKind.Object } last ? VerificationResult.Read(repository, last) : null,
            Time(root.GetProperty("verificationDueSince"))
        )
        {
            Damaged = root.TryGetProperty("damaged", out JsonElement damaged) ? [.. damaged.EnumerateArray().Select(DamagedFile.Read)] : [],
            Room = root.Field("room", JsonValueKind.Object) is { } room ? RepositoryRoom.Read(room) : null,
            Absent = root.Field("absent", JsonValueKind.Array) is { } absent
                ? [.. absent.EnumerateArray().Select(static l => l.GetString()!)]
                : [],
            Lost = root.Field("lost", JsonValueKind.Array) is { } lost ? [.. lost.EnumerateArray().Select(LostBackup.Read)] : [],
            LossUnknown = root.Field("lossUnknown", JsonValueKind.String)?.GetString(),
        };
    }

    private static DateTimeOffset? Time(JsonElement seconds) =>
        seconds.ValueKind == JsonValueKind.Number ? DateTimeOffset.FromUnixTimeSeconds((long)seconds.GetDouble()) : null;
}

/// <summary>WAL files that an archive misses, between others that it has.</summary>
/// <param name="First">The name of the first.</param>
/// <param name="Last">The name of the last.</param>
public sealed record ArchiveGap(string First, string Last)
{
    /// <summary>Whether a restore that begins with a backup does not need what is missing.</summary>
    internal bool IsBefore(StoredBackup backup) => string.CompareOrdinal(Position(backup.FirstWal), Position(Last)) > 0;

    // Without the timeline.
    private static string Position(string file) => file.Length > 8 ? file[8..] : "";
}
