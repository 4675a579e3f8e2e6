using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Workflows.Drill;

/// <param name="Run">What was measured: the gap is the longest time between two acknowledged rows.</param>
/// <param name="From">The leader before.</param>
/// <param name="To">The leader after.</param>
/// <param name="Objective">The manifest's objective; null where it states none.</param>
/// <param name="WorstCase">The upper limit that follows from the settings; null where none is computed.</param>
internal sealed record DrillResult(DrillRun Run, string From, string To, TimeSpan? Objective, TimeSpan? WorstCase)
{
    public bool Passed => Run.Passes(Objective);

    /// <summary>Whether this scenario can miss the objective if the leader lock must expire.</summary>
    public bool NeedsEarlyRelease => Run.Fault == FaultDrill.ContainerFault && WorstCase > Objective;

    public static DrillResult Of(ClusterTopology topology, DrillRun run, string from, string to)
    {
        RecoveryEstimate estimate = RecoveryEstimate.Of(topology);
        return new DrillResult(
            run,
            from,
            to,
            topology.Objectives.RecoveryTime?.TimeSpan,
            run.Fault switch
            {
                FaultDrill.PostgresFault => estimate.PostgresLost?.TimeSpan,
                FaultDrill.ContainerFault => estimate.ContainerLost?.TimeSpan,
                _ => null,
            }
        );
    }
}
