using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Workflows.Deploy;
using static System.FormattableString;

namespace HAPostgres.Runtime.Workflows.Import;

/// <summary>Moves the writes from the source to the cluster.</summary>
/// <param name="confirm">The cluster's name; null to prompt for it.</param>
internal sealed class ImportCutover(CommandContext context, ImportState observed, string? confirm)
    : ImportWorkflow(context, observed, ImportStage.Promoting, ImportStage.Promoted)
{
    public override IEnumerable<Step> Plan(ImportState state)
    {
        if (!state.MayBePromoted)
        {
            if (!state.Progress!.Online)
                yield return Copy("freeze", "stop writes at the source, and copy again", Effect.RestartOfLeader);
            yield return Request("roles", "copy the changes of roles");
            yield return new("objects", DeclaredObjects.Name, "apply the manifest's roles and databases", Effect.Nothing, ApplyAsync);
            yield return Request("verify", "compare the checksums of the tables");
        }
        yield return Request("promote", "close the source, and open the cluster", Effect.Switchover);
    }

    public override IEnumerable<Confirmation> Confirmations(ImportState state)
    {
        if (state.MayBePromoted)
            return [];
        ImportProgress progress = state.Progress!;
        string warning =
            $"Clients that connect directly to {Context.Topology.ImportFrom!.Host} will be disconnected, and must use the cluster."
            + (progress.Online ? "" : Invariant($" The databases are unavailable for more than {progress.CopySeconds:0} s."))
            + (progress.Reversible ? "" : " The cutover cannot be rolled back.");
        return
        [
            progress is { Online: true, Reversible: true } ? new($"{warning} Cut over?") : new(warning, Context.Topology.Name, confirm),
        ];
    }

    /// <summary>Reopens the source of an offline import. The service reverts a failed online cutover automatically.</summary>
    public override async Task<bool> UndoAsync(ImportState state)
    {
        if (!state.Progress!.Online)
            await RequestAsync("thaw", CancellationToken.None);
        return false;
    }

    public override string Result(ImportState state) =>
        $"{Context.Topology.Name} accepts writes"
        + (Progress is { Online: true, PauseSeconds: { } pause } ? Invariant($" after a pause of {pause:0.00} s") : "")
        + (Progress!.Problem is { } problem ? $", but the import service reports an error: {problem}" : "")
        + $". {Checkpoint(state).Remedy}"
        + (Progress.Reversible ? " Until then, 'deploy --rollback' returns to the source with all writes." : "");

    /// <summary>The connection limit keeps clients out until the cutover, and SQL files run when the import is finished.</summary>
    private Task ApplyAsync(CancellationToken cancel) =>
        ObjectUpdate.RunAsync(
            Context,
            [],
            key => DeclaredObjects.IsImported(Context.Topology, key) && (key.What == "connectionLimit" || DatabaseFiles.IsFile(key)),
            cancel
        );
}
