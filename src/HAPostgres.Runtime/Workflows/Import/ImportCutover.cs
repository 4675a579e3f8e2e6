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
            Step[] roles =
            [
                Request("roles", "copy the changes of roles"),
                new("objects", DeclaredObjects.Name, "apply the manifest's roles and databases", Effect.Nothing, ApplyAsync),
            ];
            Step compare = new("compare", "import", "compare the definitions, privileges and settings", Effect.Nothing, cancel =>
                CompareAsync(state, cancel)
            );
            // A frozen source has other privileges. They were compared before it was frozen.
            foreach (Step step in state.Progress!.Frozen ? [] : roles.Append(compare))
                yield return step;
            if (!state.Progress.Online)
            {
                yield return Copy("freeze", "stop writes at the source, and copy again", Effect.RestartOfLeader);
                foreach (Step step in roles)
                    yield return step with
                    {
                        Key = $"{step.Key} again",
                    };
            }
            yield return Request("verify", "compare the checksums of the tables") with
            {
                Run = cancel => VerifyAsync(state, cancel),
            };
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

    private async Task CompareAsync(ImportState state, CancellationToken cancel)
    {
        var result = await new ImportService(Context).CompareAsync(cancel);
        var found = result.Need("The copy could not be compared with the source", "Fix the cause, then run 'promote' again.");
        new ImportDifferences(Context, found).Confirm(state.Record.Accepted);
    }

    /// <summary>Only the checksums cover all generated columns.</summary>
    private async Task VerifyAsync(ImportState state, CancellationToken cancel)
    {
        ImportProgress verified = await RequestAsync("verify", cancel);
        var found =
            from database in Context.Topology.ImportFrom!.Databases
            let notices = verified.Notices.Where(n =>
                n.StartsWith($"Generated columns in {database.Name} differ", StringComparison.Ordinal)
            )
            where notices.Any()
            select ($"generated:{database.Name}", notices.Last());
        new ImportDifferences(Context, found.ToDictionary()).Confirm(state.Record.Accepted);
    }

    /// <summary>The connection limit keeps clients out until the cutover, and SQL files run when the import is finished.</summary>
    private Task ApplyAsync(CancellationToken cancel) =>
        ObjectUpdate.RunAsync(
            Context,
            new ClusterState(),
            [],
            key => DeclaredObjects.IsImported(Context.Topology, key) && (key.What == "connectionLimit" || DatabaseFiles.IsFile(key)),
            cancel
        );
}
