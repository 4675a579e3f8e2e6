using System.Text.Json;
using HAPostgres.Runtime.Backups;

namespace HAPostgres.Runtime.Repositories;

/// <summary>What the repositories hold, as <c>pgbackrest info</c> says it.</summary>
/// <param name="Repositories">Each, with what is wrong with it.</param>
/// <param name="Backups">Oldest first.</param>
/// <param name="Archives">The WAL that each repository has.</param>
public sealed record BackupSet(
    IReadOnlyList<RepositoryState> Repositories,
    IReadOnlyList<StoredBackup> Backups,
    IReadOnlyList<ArchivedWal> Archives
)
{
    /// <summary>Oldest first.</summary>
    public IReadOnlyList<RestorePoint> RestorePoints { get; init; } = [];

    /// <summary>The backups of a repository that have no damaged pages and are not known to be bad, oldest first.</summary>
    internal IEnumerable<StoredBackup> RestorableOf(string repository) =>
        Backups.Where(b => b.Repository == repository && b is { Faulty: false, Bad: null });

    /// <summary>Whether a bad backup has been replaced: its repository has a newer backup that can be restored.</summary>
    internal bool IsReplaced(StoredBackup bad) => RestorableOf(bad.Repository).Any(b => b.Stop > bad.Stop);

    /// <summary>The backups that are known to be bad, oldest first.</summary>
    internal IEnumerable<StoredBackup> Bad => Backups.Where(static b => b.Bad is not null);

    /// <summary>The newest backup of each repository, where it met damaged pages: an older one is history.</summary>
    internal IEnumerable<StoredBackup> Damaged =>
        Backups.GroupBy(static b => b.Repository).Select(static g => g.Last()).Where(static b => b.Faulty);

    /// <summary>What pgBackRest calls a stanza without a fault.</summary>
    private const int Ok = 0;

    /// <summary>The last of pgBackRest's codes for a stanza that is not there or holds nothing (1 to 3); others are faults.</summary>
    private const int LastOfEmpty = 3;

    /// <summary>
    /// The repository whose archive reaches furthest, of those that hold a backup that may be the beginning: the first of equals.
    /// </summary>
    /// <param name="begins">Whether a backup may be the beginning.</param>
    /// <returns>Its service's name; null where there is none.</returns>
    public string? Furthest(Func<StoredBackup, bool> begins) =>
        Backups
            .Where(begins)
            .Select(static b => b.Repository)
            .Distinct()
            .OrderBy(name => Repositories.TakeWhile(r => r.Name != name).Count())
            // A timeline's number comes first in the name of a file, and says nothing of its place in the WAL.
            .OrderByDescending(
                name => Archives.Where(a => a.Repository == name).Select(static a => a.Last[8..]).Max() ?? "",
                StringComparer.Ordinal
            )
            .FirstOrDefault();

    /// <param name="answers">Of each repository its own, in their order.</param>
    /// <exception cref="JsonException">A text is not what pgBackRest writes.</exception>
    internal static BackupSet Parse(IReadOnlyList<string> answers, IReadOnlyList<BackupRepository> repositories)
    {
        BackupSet[] sets =
        [
            .. repositories.Select(
                (r, i) =>
                    i < answers.Count
                        ? Parse(answers[i], r.Name, repositories)
                        : new BackupSet([new RepositoryState(r.Name, "did not respond") { Unread = true }], [], [])
            ),
        ];
        return new(
            [.. sets.SelectMany(static s => s.Repositories)],
            [.. sets.SelectMany(static s => s.Backups).OrderBy(static b => b.Stop)],
            [.. sets.SelectMany(static s => s.Archives)]
        )
        {
            RestorePoints = [.. sets.SelectMany(static s => s.RestorePoints).OrderBy(static p => p.Time)],
        };
    }

    private static BackupSet Parse(string json, string asked, IReadOnlyList<BackupRepository> repositories)
    {
        using JsonDocument document = JsonDocument.Parse(json);
        if (document.RootElement is { ValueKind: JsonValueKind.Object } failed)
            return new([new RepositoryState(asked, failed.GetProperty("fault").GetString()) { Unread = true }], [], []);
        if (document.RootElement.EnumerateArray().FirstOrDefault() is not { ValueKind: JsonValueKind.Object } stanza)
            return new([new RepositoryState(asked, "no stanza has been created yet")], [], []);
        string NameOf(JsonElement key) => repositories.ElementAtOrDefault(key.GetInt32() - 1)?.Name ?? $"repository {key}";
        string RepositoryOf(JsonElement entry) => NameOf(entry.GetProperty("database").GetProperty("repo-key"));
        JsonElement backups = stanza.GetProperty("backup");
        return new(
            [
                .. stanza
                    .GetProperty("repo")
                    .EnumerateArray()
                    .Select(r => new RepositoryState(NameOf(r.GetProperty("key")), Fault(r))
                    {
                        SystemId = SystemId(stanza, r.GetProperty("key").GetInt32()),
                        Unread = Code(r) > LastOfEmpty,
                    }),
            ],
            [.. backups.EnumerateArray().Select(b => StoredBackup.Read(b, backups, RepositoryOf(b)))],
            [
                .. stanza
                    .GetProperty("archive")
                    .EnumerateArray()
                    .Where(static a => a.GetProperty("max").ValueKind == JsonValueKind.String)
                    .Select(a => new ArchivedWal(RepositoryOf(a), a.GetProperty("min").GetString()!, a.GetProperty("max").GetString()!)),
            ]
        )
        {
            RestorePoints = [.. backups.EnumerateArray().SelectMany(b => RestorePoint.Read(b, RepositoryOf(b)))],
        };
    }

    // An upgraded cluster has several; the last is the current one.
    private static string? SystemId(JsonElement stanza, int repository) =>
        stanza
            .GetProperty("db")
            .EnumerateArray()
            .Where(d => d.GetProperty("repo-key").GetInt32() == repository)
            .Select(static d => d.GetProperty("system-id").GetRawText())
            .LastOrDefault();

    private static string? Fault(JsonElement repository)
    {
        if (Code(repository) == Ok)
            return null;
        string message = repository.GetProperty("status").GetProperty("message").GetString()!;
        // A failed TLS connection is a CryptoError too, and says nothing about the repository's content.
        if (message.Contains("certificate", StringComparison.Ordinal) || message.Contains("TLS", StringComparison.Ordinal))
            return $"cannot be reached: {message.Split('\n')[0]}";
        // pgBackRest shows what it read, which is no text.
        return
            message.StartsWith("[FormatError]", StringComparison.Ordinal) || message.StartsWith("[CryptoError]", StringComparison.Ordinal)
            ? "cannot be read: backup_passphrase does not match the repository's passphrase, or backup.info is corrupt"
            : HostKey.Explain(message) ?? message;
    }

    private static int Code(JsonElement repository) => repository.GetProperty("status").GetProperty("code").GetInt32();
}
