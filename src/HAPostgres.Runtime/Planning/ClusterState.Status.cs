using HAPostgres.Runtime.Status;

namespace HAPostgres.Runtime.Planning;

/// <summary>The parts that are read only for <c>status</c> and the status page.</summary>
internal sealed partial record ClusterState
{
    public Observation<Measurement<PoolStatus>> Pools { get; init; } = Observation.NotYet<Measurement<PoolStatus>>();

    public Observation<IReadOnlyList<ConnectionStatus>> Connections { get; init; } = Observation.NotYet<IReadOnlyList<ConnectionStatus>>();

    public Observation<Measurement<ContainerUse>> Usage { get; init; } = Observation.NotYet<Measurement<ContainerUse>>();

    public Observation<IReadOnlyList<DrillRun>> Drills { get; init; } = Observation.NotYet<IReadOnlyList<DrillRun>>();

    /// <summary>It is read only while an import is unfinished.</summary>
    public Observation<ImportProgress> Import { get; init; } = Observation.NotYet<ImportProgress>();

    /// <summary>The poolers and containers that are missing from <see cref="Pools"/> and <see cref="Usage"/>, with the reasons.</summary>
    public IReadOnlyList<string> Unmeasured => [.. Pools.Known?.Unseen ?? [], .. Usage.Known?.Unseen ?? []];
}
