using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Rollout;

namespace HAPostgres.Runtime.Workflows.Import;

/// <summary>The parts of <c>plan</c>, <c>deploy</c> and <c>promote</c> that apply if the manifest has importFrom.</summary>
internal sealed class DatabaseImport(CommandContext context)
{
    /// <summary>Adds the import to the preview of a deployment.</summary>
    public async Task<(Plan Plan, IReadOnlyList<Step> Steps)> PreviewAsync(Plan plan, IReadOnlyList<Step> steps, CancellationToken cancel)
    {
        if (await FindAsync(cancel) is { } unfinished)
        {
            ImportState state = await ImportState.ReadAsync(context, unfinished, cancel);
            plan = plan with
            {
                Notes =
                [
                    .. plan.Notes,
                    $"{unfinished}. {unfinished.Remedy}",
                    "Changes to the imported databases are deferred until the import ends.",
                ],
                Unseen = state.Progress is null ? [.. plan.Unseen, ImportProgress.Subject] : plan.Unseen,
            };
            Change change = new(Subject.Service, ImportProgress.ServiceOf(context.Topology), "", null, state.Record.Source, Effect.Nothing);
            Change[] changes = state.NeedsService || ImportCopy.Copies(state) ? [change] : [];
            return ImportCopy.IsNeeded(state) ? With(new(changes, [], [], []), state) : (plan, steps);
        }
        return await new ImportHistory(context).IsPendingAsync(cancel)
            ? With(await new ImportChecks(context).RunAsync(cancel), ImportState.New(context))
            : (plan, steps);

        (Plan, IReadOnlyList<Step>) With(Plan more, ImportState state) =>
            (
                new(
                    [.. plan.Changes, .. more.Changes],
                    [.. plan.Blockers, .. more.Blockers],
                    [.. plan.Notes, .. more.Notes],
                    [.. plan.Unseen, .. more.Unseen]
                ),
                [.. steps, .. new ImportCopy(context, state).Plan(state)]
            );
    }

    /// <summary>Checks a new import before the deployment changes anything.</summary>
    /// <returns>The workflow that follows the deployment; null if there is nothing to do.</returns>
    public async Task<ImportWorkflow?> PrepareAsync(CancellationToken cancel)
    {
        if (await FindAsync(cancel) is { } unfinished)
        {
            ImportState state = await ImportState.ReadAsync(context, unfinished, cancel);
            return ImportCopy.IsNeeded(state) ? new ImportCopy(context, state) : null;
        }
        if (!await new ImportHistory(context).IsPendingAsync(cancel))
            return null;
        Plan plan = await new ImportChecks(context).RunAsync(cancel);
        Confirmation[] differences = [.. plan.Blockers.Select(b => ImportDifferences.ConfirmationOf(context, b)).OfType<Confirmation>()];
        bool isPossible = differences.Length == plan.Blockers.Count;
        PlanText.Write(
            context.Report,
            plan with
            {
                Blockers = isPossible ? [.. plan.Blockers.Where((_, i) => differences[i].Given is null)] : [],
            }
        );
        ImportState fresh = ImportState.New(context);
        return isPossible
            ? new ImportCopy(context, fresh with { Record = fresh.Record with { Accepted = [.. differences.Select(static d => d.Key)] } })
            {
                Differences = differences,
            }
            : throw DeployException.Failed(
                string.Join(Environment.NewLine, plan.Blockers.Select(static b => b.Text)),
                "Nothing was changed. If the databases have already been imported, remove importFrom from the manifest."
            );
    }

    /// <returns>The workflow for --finish or --rollback; null if the option does not refer to an import.</returns>
    public async Task<ImportWorkflow?> EndingAsync(DeployOptions options, CancellationToken cancel)
    {
        if (!(options.Finish || options.Rollback) || await FindAsync(cancel) is not { } unfinished)
            return null;
        if (options.Rollback && await UnfinishedOperation.FindAsync(context, OperationKind.Deploy, cancel) is not null)
            return null;
        string? confirm = options.Data.Typed.FirstOrDefault(name => name.Trim() == context.Topology.Name);
        ImportState state = await ImportState.ReadAsync(context, unfinished, cancel);
        if (options.Finish)
            return state.MayBePromoted
                ? new ImportEnd(context, state, ImportStage.Finishing, confirm, options.Unchecked)
                : throw unfinished.Rejection("deploy --finish");
        // A rollback that was interrupted after its switch must not abandon the import.
        if (!state.MayBePromoted && state.Record.Stage != ImportStage.Returning)
            return new ImportEnd(context, state, ImportStage.Abandoning, confirm, options.Unchecked);
        return state.Record.Stage == ImportStage.Finishing
            ? throw unfinished.Rejection("deploy --rollback")
            : new ImportReturn(context, state, confirm);
    }

    /// <summary>Refuses to remove a cluster whose import can still be ended, because its slots would fill the source's disk.</summary>
    /// <returns>Whether the import service must be removed with the cluster.</returns>
    public async Task<bool> CheckRemovalAsync(bool allData, CancellationToken cancel)
    {
        // Only --all-data passes the guard with an unreadable record.
        bool isKnown = (await UnfinishedOperation.LookAsync(context, cancel)).IsSeen(
            out IReadOnlyList<UnfinishedOperation>? all,
            out string? reason
        );
        UnfinishedOperation? import = all?.FirstOrDefault(static o => o.Kind == OperationKind.Import);
        bool hasService = await new ImportService(context).ExistsAsync(cancel);
        if (import is not null && (!allData || await WorksAsync()))
            throw import.Rejection("remove");
        if (!isKnown && hasService && await WorksAsync())
            throw DeployException.PreconditionMissing(
                $"The import service is running, but {UnfinishedOperation.Subject} could not be read: {reason}. Nothing was removed.",
                "Run the command again. If the config is corrupt, delete it with 'docker config rm' first."
            );
        if (import is null && !hasService && (isKnown || context.Topology.ImportFrom is null))
            return false;
        context.Report.Warn("import", $"{import?.ToString() ?? "an import may be unfinished"}. {ImportEnd.ManualCleanup}");
        return true;

        async Task<bool> WorksAsync() =>
            (await ImportProgress.LookAsync(context, cancel)).IsSeen(out ImportProgress? progress, out _) && progress.Problem is null;
    }

    /// <returns>Null if the cluster has no import.</returns>
    public async Task<ImportWorkflow?> CutoverAsync(string? confirm, CancellationToken cancel)
    {
        if (await FindAsync(cancel) is not { } unfinished)
            return context.Topology.ImportFrom is null
                ? null
                : throw DeployException.Failed("No import is in progress. Nothing was changed.", "'plan' shows whether one is pending.");
        ImportState state = await ImportState.ReadAsync(context, unfinished, cancel);
        if (state is { NeedsService: true, IsEnding: false, Progress.Problem: null })
            throw DeployException.Failed(
                "The manifest was changed after the import service started. Nothing was changed.",
                "Run 'deploy' to apply the change, or revert it. A major upgrade must wait until the import is finished."
            );
        return state is { NeedsService: false, Progress: { Phase: "ready" or "promoted" } or { Frozen: true } }
            ? new ImportCutover(context, state, confirm)
            : throw DeployException.Failed(
                $"The import is not ready for the cutover: {state.Progress?.ToString() ?? "its progress is unknown"}. Nothing was changed.",
                state.IsEnding ? unfinished.Remedy : "Run 'deploy', which updates the import service and waits for the copy."
            );
    }

    private Task<UnfinishedOperation?> FindAsync(CancellationToken cancel) =>
        UnfinishedOperation.FindAsync(context, OperationKind.Import, cancel);
}
