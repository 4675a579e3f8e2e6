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
    /// <summary>What the record is called if it cannot be read.</summary>
    public const string Subject = "the record of unfinished restores";

    [JsonIgnore]
    public bool CanAbandon => Stage != RestoreStage.Restored && !Replaces;

    /// <returns>An empty list if no restore is unfinished; otherwise one entry.</returns>
    public static Task<Observation<IReadOnlyList<UnfinishedRestore>>> LookAsync(CommandContext context, CancellationToken cancel) =>
        Observation.OfAsync(() => Stored(context).ReadAsync(cancel), cancel);

    /// <returns>Null if no restore is unfinished.</returns>
    /// <exception cref="DeployException">The record could not be read.</exception>
    public static async Task<UnfinishedRestore?> ReadAsync(CommandContext context, CancellationToken cancel) =>
        (await LookAsync(context, cancel)).IsSeen(out IReadOnlyList<UnfinishedRestore>? all, out string? reason)
            ? all.SingleOrDefault()
            : throw new DeployException(
                ExitCode.PreconditionMissing,
                $"A restore of {context.Topology.Name} may be unfinished: {Subject} could not be read: {reason}. Nothing was changed.",
                "Run the command again. If the config is corrupt, delete it with 'docker config rm'. If 'history' shows a restore that "
                    + "did not succeed, repeat that restore before any other command."
            );

    public static Task ClearAsync(CommandContext context, CancellationToken cancel) => Stored(context).ChangeAsync(static _ => [], cancel);

    public async Task<UnfinishedRestore> SaveAsync(CommandContext context, CancellationToken cancel)
    {
        await Stored(context).ChangeAsync(_ => [this], cancel);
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

    private static StoredList<UnfinishedRestore> Stored(CommandContext context) => new(context, "restore");
}
