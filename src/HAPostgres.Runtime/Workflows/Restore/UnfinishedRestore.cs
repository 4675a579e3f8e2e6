using System.Text.Json;
using System.Text.Json.Serialization;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Workflows.Restore;

[JsonConverter(typeof(JsonStringEnumConverter<RestoreStage>))]
internal enum RestoreStage
{
    /// <summary>The first member's data is being restored. No member has started with the restored data.</summary>
    Recovering,

    /// <summary>The first member has the restored data and may have accepted writes.</summary>
    Restored,

    /// <summary>The members are returning to their previous data.</summary>
    Abandoning,
}

/// <summary>The data of a restore's checkpoint.</summary>
/// <param name="Id">Part of the name of the directory that keeps each member's previous data.</param>
/// <param name="From">The cluster whose backups are restored.</param>
/// <param name="Member">The member that is restored first and becomes the leader.</param>
/// <param name="Replaces">Whether it replaced another unfinished restore, so that the members may have different data.</param>
internal sealed record UnfinishedRestore(
    [property: JsonRequired] string Id,
    [property: JsonRequired] string From,
    [property: JsonRequired] RestoreTarget Target,
    [property: JsonRequired] RecoveryPath Path,
    [property: JsonRequired] string Member,
    [property: JsonRequired] RestoreStage Stage,
    [property: JsonRequired] bool Replaces
)
{
    /// <summary>The previous leader, until its remaining WAL is archived. Always null once the recovery has started.</summary>
    public string? Archiver { get; init; }

    [JsonIgnore]
    public bool CanAbandon => Stage != RestoreStage.Restored && !Replaces;

    public static UnfinishedRestore? Of(UnfinishedOperation? operation) => operation?.Data.Deserialize<UnfinishedRestore>();

    public Checkpoint Checkpoint(string cluster) =>
        new($"a restore of {cluster} to {Target.Text}{(From == cluster ? "" : $" of {From}")}", Remedy(cluster), this)
        {
            Command = Stage == RestoreStage.Abandoning ? new("restore --abandon") : null,
        };

    /// <summary>How to finish or abandon it.</summary>
    private string Remedy(string cluster) =>
        Stage == RestoreStage.Abandoning
            ? "Run 'restore --abandon' to start all members with their previous data."
            : $"If it is no longer running, run {(From == cluster ? "'restore'" : $"'restore --to {cluster}' for {From}")} to finish it. "
                + (
                    CanAbandon
                        ? "To keep the previous data instead, run 'restore --abandon'."
                        : "It can no longer be abandoned, but a restore with another target or --member replaces it."
                );
}
