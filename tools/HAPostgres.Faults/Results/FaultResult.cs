using System.Text.Json.Serialization;

namespace HAPostgres.Faults.Results;

/// <summary>All runs of one fault with one version of PostgreSQL.</summary>
/// <param name="WorstCase">Computed from the settings, in seconds; null where nothing is computed.</param>
/// <param name="Compared">The clients that the worst case is for.</param>
/// <param name="HandWritten">Whether they are those of <see cref="Running.HandWritten"/>.</param>
/// <param name="TransactionPooling">Otherwise session pooling, as the example has it.</param>
internal sealed record FaultResult(
    string Fault,
    int Version,
    double? WorstCase,
    Port Compared,
    Conditions Conditions,
    IReadOnlyList<RunResult> Runs,
    bool HandWritten = false,
    bool TransactionPooling = false
)
{
    /// <summary>Where this is one run of faults at random; null for a single fault.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SeriesResult? Series { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool DuringRotation { get; init; }

    /// <inheritdoc cref="Faults.Fault.KeepsLeader"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool KeepsLeader { get; init; }

    /// <summary>The commit of the earlier release that was measured, or null for the checkout.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Release { get; init; }

    [JsonIgnore]
    public string Stack => NameOf(HandWritten, Release);

    /// <summary>False for the stacks that are measured only for comparison.</summary>
    [JsonIgnore]
    public bool IsProduct => !HandWritten && Release is null;

    /// <summary>Whether the cluster had the configuration of the summary.</summary>
    [JsonIgnore]
    public bool HasDefaults => this is { Version: 17, TransactionPooling: false, DuringRotation: false };

    public static string NameOf(bool handWritten, string? release) =>
        handWritten ? "Baseline"
        : release is null ? "HAPostgres"
        : "Earlier release";

    public static FaultResult Of(Fault fault, int version, TimeSpan? worstCase, Conditions conditions) =>
        new(fault.Name, version, worstCase?.TotalSeconds, fault.Compared, conditions, []) { KeepsLeader = fault.KeepsLeader };

    /// <summary>What follows a name where the cluster is not the example at rest.</summary>
    public string Variant() => (TransactionPooling ? ", transaction pooling" : "") + (DuringRotation ? ", during a rotation" : "");
}
