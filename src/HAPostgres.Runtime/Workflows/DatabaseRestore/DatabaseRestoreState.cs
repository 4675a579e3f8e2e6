using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Workflows.DatabaseRestore;

/// <summary>The options of the command. If a restore is unfinished, the omitted ones have their recorded values.</summary>
internal sealed record DatabaseRestoreRequest(string Database, string? As, bool Replace, RestoreTarget? Target, string? Member);

/// <param name="Member">The member whose disk has the private copy.</param>
internal sealed record BackupSource(string Member, RecoveryPath Path, BackupContents Contents);

/// <summary>The data of the checkpoint.</summary>
/// <param name="Source">Null if an existing copy is swapped in.</param>
internal sealed record DatabaseRestoreState(
    [property: JsonRequired] string Id,
    [property: JsonRequired] DatabaseRestoreRequest Request,
    [property: JsonRequired] RestoreTarget Target,
    [property: JsonRequired] BackupSource? Source
)
{
    public const int MaxNameBytes = 63;

    /// <summary>The OID of the copy, once it is complete.</summary>
    public long? Copy { get; init; }

    public LiveDatabase? Replaced { get; init; }

    public bool IsPublished { get; init; }

    public Difference[] Differences { get; init; } = [];

    [JsonIgnore]
    public string Database => Request.Database;

    /// <summary>The final name of the copy.</summary>
    [JsonIgnore]
    public string Name => Request.Replace ? Database : Request.As!;

    /// <summary>The name under which the replaced database is kept.</summary>
    [JsonIgnore]
    public string PreviousName
    {
        get
        {
            string suffix = $"_replaced_{Id.Replace('-', '_')}";
            int bytes = suffix.Length;
            return string.Concat(Database.EnumerateRunes().TakeWhile(r => (bytes += r.Utf8SequenceLength) <= MaxNameBytes)) + suffix;
        }
    }

    [JsonIgnore]
    public string Command => $"restore --database {Argument(Database)}";

    public static string Argument(string name) =>
        name.EnumerateRunes().All(static r => Rune.IsLetterOrDigit(r) || r.Value is '_' or '-' or '.')
            ? name
            : $"'{name.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    public static DatabaseRestoreState? Of(UnfinishedOperation? operation) => operation?.Data.Deserialize<DatabaseRestoreState>();

    public Checkpoint Checkpoint() =>
        new(
            $"a restore of the database {Database} to {Target.Text}",
            $"If it is no longer running, run '{Command}' to finish it, or '{Command} --abandon' to delete its temporary data.",
            this with
            {
                Differences = Difference.Abridge(Differences, Difference.RecordedBytes),
            }
        );
}
