using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Workflows.Import;

/// <summary>Moves the writes back to the source. The import is then in the same state as before the cutover.</summary>
/// <param name="confirm">The cluster's name; null to prompt for it.</param>
internal sealed class ImportReturn(CommandContext context, ImportState observed, string? confirm)
    : ImportWorkflow(context, observed, ImportStage.Returning, ImportStage.Ready)
{
    private readonly bool _resumes = observed.Record.Stage == ImportStage.Returning;

    public override IEnumerable<Step> Plan(ImportState state)
    {
        foreach (Step step in StartService(state))
            yield return step;
        // After the switch, the source has newer data than the cluster.
        if (Progress is not { IsPromoted: false })
            yield return Request("verify", "compare the checksums of the tables");
        yield return Request(
            "return",
            "close the cluster, and open the source",
            Streams(state) ? Effect.Switchover : Effect.RestartOfLeader
        );
    }

    public override IEnumerable<Confirmation> Confirmations(ImportState state)
    {
        string warning =
            $"The cluster's data replaces the data at {Context.Topology.ImportFrom!.Host}, which then accepts the writes again."
            + (Streams(state) ? "" : " Writes stop while every table is compared and the changed ones are copied.")
            + (state.Progress is { Routes: true } ? " The poolers route to the source." : " Applications must connect to the source.");
        return [new(warning, Context.Topology.Name, confirm)];
    }

    protected override void Check(ImportProgress progress)
    {
        if (!progress.IsPromoted && !_resumes)
            throw DeployException.Failed(
                "The cutover has not happened, so it cannot be rolled back.",
                "Run 'promote' to cut over, or run 'deploy --rollback' again to abandon the import."
            );
        if (!progress.Reversible)
            throw DeployException.Failed(
                "The cutover cannot be rolled back, because the source does not permit replicated writes. Nothing was changed.",
                "To use the source without the writes since the cutover, run 'deploy --finish' and reopen it (docs/importing.md)."
            );
    }

    private static bool Streams(ImportState state) => state.Progress is { Streams: true };
}
