using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Workflows.Import;

/// <summary>Moves the writes back to the source. The import is then in the same state as before the cutover.</summary>
/// <param name="confirm">The cluster's name; null to prompt for it.</param>
internal sealed class ImportReturn(CommandContext context, ImportState observed, string? confirm)
    : ImportWorkflow(context, observed.At(ImportStage.Returning), ImportStage.Ready)
{
    public override IEnumerable<Step> Plan(ImportState state) =>
        [
            .. StartService(state),
            Request("verify", "compare the checksums of the tables"),
            Request("return", "close the cluster, and open the source", Streams(state) ? Effect.Switchover : Effect.RestartOfLeader),
        ];

    public override IEnumerable<Confirmation> Confirmations(ImportState state)
    {
        string warning =
            $"The cluster's data replaces the data at {Context.Topology.ImportFrom!.Host}, which then accepts the writes again."
            + (Streams(state) ? "" : " Writes stop while every table is compared and the changed ones are copied.")
            + (state.Progress is { Routes: true } ? " The poolers route to the source." : " Applications must connect to the source.");
        return [new(warning, Context.Topology.Name, confirm)];
    }

    private static bool Streams(ImportState state) => state.Progress is { Streams: true };
}
