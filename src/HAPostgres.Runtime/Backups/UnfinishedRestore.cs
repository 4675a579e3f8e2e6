using System.Text.Json;
using System.Text.Json.Serialization;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Repositories;

namespace HAPostgres.Runtime.Backups;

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

/// <summary>A restore as recorded in the swarm, from before its first change until after its last.</summary>
/// <param name="Id">Part of the name of the directory that keeps each member's previous data.</param>
/// <param name="From">The cluster whose backups are restored.</param>
/// <param name="Member">The member that is restored first and becomes the leader.</param>
/// <param name="Replaces">Whether it replaced another unfinished restore, so that the members may have different data.</param>
internal sealed record UnfinishedRestore(
    [property: JsonRequired] string Id,
    [property: JsonRequired] DateTimeOffset Started,
    [property: JsonRequired] string From,
    [property: JsonRequired] RestoreTarget Target,
    [property: JsonRequired] RecoveryPath Path,
    [property: JsonRequired] string Member,
    [property: JsonRequired] RestoreStage Stage,
    [property: JsonRequired] bool Replaces
)
{
    [JsonIgnore]
    public bool CanAbandon => Stage != RestoreStage.Restored && !Replaces;

    /// <returns>Null if no restore is unfinished.</returns>
    public static async Task<UnfinishedRestore?> ReadAsync(CommandContext context, CancellationToken cancel) =>
        (await UnfinishedOperation.FindAsync(context, OperationKind.Restore, cancel))?.Data.Deserialize<UnfinishedRestore>();

    public static Task ClearAsync(CommandContext context, CancellationToken cancel) =>
        UnfinishedOperation.Journal(context).ChangeAsync(static all => all.Where(static o => o.Kind != OperationKind.Restore), cancel);

    public async Task<UnfinishedRestore> SaveAsync(CommandContext context, CancellationToken cancel)
    {
        string cluster = context.Topology.Name;
        UnfinishedOperation record = new(
            OperationKind.Restore,
            $"a restore of {cluster} to {Target.Text}",
            Remedy(cluster),
            Started,
            $"{Stage}",
            JsonSerializer.SerializeToElement(this)
        );
        await UnfinishedOperation
            .Journal(context)
            .ChangeAsync(all => [.. all.Where(static o => o.Kind != OperationKind.Restore), record], cancel);
        return this;
    }

    /// <summary>A clause without a final period.</summary>
    public string Describe(string cluster) =>
        $"a restore of {cluster} to {Target.Text}{(From == cluster ? "" : $" of {From}")}, started at {StoredBackup.Utc(Started)}, "
        + (Stage == RestoreStage.Abandoning ? "is not completely abandoned" : "is unfinished");

    /// <summary>How to finish or abandon it.</summary>
    public string Remedy(string cluster) =>
        Stage == RestoreStage.Abandoning
            ? "Run 'restore --abandon' to start all members with their previous data."
            : $"If it is no longer running, run {(From == cluster ? "'restore'" : $"'restore --to {cluster}' for {From}")} to finish it. "
                + (
                    CanAbandon
                        ? "To keep the previous data instead, run 'restore --abandon'."
                        : "It can no longer be abandoned, but a restore with another target or --member replaces it."
                );
}
