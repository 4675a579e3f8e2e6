using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace HAPostgres.Runtime.Cluster;

[JsonConverter(typeof(JsonStringEnumConverter<OperationKind>))]
internal enum OperationKind
{
    Deploy,
    Restore,
    Rotation,
    Promote,
    Demote,
    Stop,
    Start,
    Restart,
    Upgrade,
    Import,
    DatabaseRestore,
    Repair,
    Drain,
}

/// <summary>An operation as recorded in the swarm, from before its first step until after its last.</summary>
/// <param name="Name">A noun phrase, such as "a restart of orders".</param>
/// <param name="Remedy">How to finish or abandon it.</param>
/// <param name="Step">The step that started last, such as "step 2 of 3: restart patroni-b".</param>
/// <param name="Data">What the operation needs to resume and cannot observe. It never contains a secret.</param>
internal sealed record UnfinishedOperation(
    [property: JsonRequired] OperationKind Kind,
    [property: JsonRequired] string Name,
    [property: JsonRequired] string Remedy,
    [property: JsonRequired] DateTimeOffset Started,
    [property: JsonRequired] string Step,
    [property: JsonRequired] JsonElement Data
)
{
    /// <summary>What the record is called if it cannot be read.</summary>
    public const string Subject = "the record of unfinished operations";

    /// <summary>Whether an operation that stopped the members has started them again.</summary>
    public bool Serves { get; init; }

    /// <summary>The command that finishes it; null if the operator must decide, or if an earlier release wrote the record.</summary>
    public Invocation? Command { get; init; }

    /// <summary>The kind in JSON output and metrics, such as "database-restore".</summary>
    [JsonIgnore]
    public string Word => JsonNamingPolicy.KebabCaseLower.ConvertName($"{Kind}");

    public static StoredList<UnfinishedOperation> Journal(CommandContext context) => new(context, "journal");

    public static Task<Observation<IReadOnlyList<UnfinishedOperation>>> LookAsync(CommandContext context, CancellationToken cancel) =>
        Observation.OfAsync(() => Journal(context).ReadAsync(cancel), cancel);

    /// <exception cref="DeployException">The record could not be read.</exception>
    public static async Task<IReadOnlyList<UnfinishedOperation>> ReadAsync(CommandContext context, CancellationToken cancel) =>
        (await LookAsync(context, cancel)).IsSeen(out IReadOnlyList<UnfinishedOperation>? all, out string? reason)
            ? all
            : throw DeployException.PreconditionMissing(
                $"An operation on {context.Topology.Name} may be unfinished: {Subject} could not be read: {reason}. Nothing was changed.",
                "Run the command again. If the config is corrupt, delete it with 'docker config rm'. If 'history' shows an operation "
                    + "that did not succeed, repeat it before any other command."
            );

    /// <returns>Null if no operation of that kind is unfinished.</returns>
    public static async Task<UnfinishedOperation?> FindAsync(CommandContext context, OperationKind kind, CancellationToken cancel) =>
        (await ReadAsync(context, cancel)).FirstOrDefault(o => o.Kind == kind);

    public DeployException Rejection(string command) =>
        DeployException.Failed($"'{command}' cannot run: {this}. Nothing was changed.", Remedy);

    /// <summary>A clause without a final period.</summary>
    public override string ToString() =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{Name}, started at {Started.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC, is unfinished ({Step})"
        );
}
