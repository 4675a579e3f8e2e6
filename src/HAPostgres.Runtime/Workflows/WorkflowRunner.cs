using System.Diagnostics;
using System.Runtime.ExceptionServices;
using System.Text.Json;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Workflows.Leaders;

namespace HAPostgres.Runtime.Workflows;

/// <summary>Previews, confirms, records and executes operations. It plans again before every step.</summary>
internal sealed class WorkflowRunner(CommandContext context)
{
    private readonly List<Step> _steps = [];

    /// <summary>The number of steps that follow the running operation.</summary>
    private int _later;

    /// <summary>The steps that were executed or, in a dry run, planned.</summary>
    public IReadOnlyList<Step> Steps => _steps;

    private Reporter Report => context.Report;

    public Task<Outcome<TState>> RunAsync<TState>(IWorkflow<TState> workflow, CancellationToken cancel) =>
        workflow.RetriesRequests
            ? context.Swarm.Retries.DuringAsync(() => PlanAndExecuteAsync(workflow, cancel), text => Report.Warn("manager", text), cancel)
            : PlanAndExecuteAsync(workflow, cancel);

    /// <summary>Runs stages as one plan with one confirmation. A stage is planned again if earlier steps have run.</summary>
    public async Task RunAsync(Func<Task<PlannedOperation[]>>[] stages, CancellationToken cancel)
    {
        List<PlannedOperation[]> plan = [];
        foreach (var stage in stages)
            plan.Add(await stage());
        PlannedOperation[] approved = [.. plan.SelectMany(static p => p)];
        List<Step> steps = [.. approved.SelectMany(static o => o.Steps)];
        await ApproveAsync(approved, cancel);
        if (context.Options.DryRun)
        {
            _steps.AddRange(steps);
            return;
        }
        int before = _steps.Count;
        foreach ((int index, var stage) in stages.Index())
        {
            PlannedOperation[] operations = _steps.Count == before ? plan[index] : await stage();
            bool exceeds = operations.SelectMany(static o => o.Steps).Any(s => plan[index] is [] || !IsCovered(s, steps));
            if (exceeds || Prompts(operations).Except(Prompts(approved)).Any())
            {
                Report.Warn("plan", "the remaining steps differ from the approved plan");
                await ApproveAsync(operations, cancel);
            }
            _later = plan.Skip(index + 1).Append(operations).Sum(static p => p.Sum(static o => o.Steps.Count));
            foreach (PlannedOperation operation in operations)
            {
                _later -= operation.Steps.Count;
                await operation.Run();
            }
        }

        static IEnumerable<string> Prompts(PlannedOperation[] of) => of.SelectMany(static o => o.Confirmations).Select(static c => c.Key);
    }

    /// <param name="result">Receives the state after the last step or, in a dry run, the observed state.</param>
    public async Task<PlannedOperation> PlanAsync<TState>(IWorkflow<TState> workflow, Action<TState> result, CancellationToken cancel)
    {
        UnfinishedOperation? unfinished = await UnfinishedOperation.FindAsync(context, workflow.Kind, cancel);
        if (unfinished is not null)
            Report.Line("found", $"{unfinished}");
        TState state = await workflow.ObserveAsync(unfinished, cancel);
        Step[] steps = [.. workflow.Plan(state)];
        if (context.Options.DryRun)
            result(state);
        return new(steps, steps.Length > 0 && !context.Options.DryRun ? [.. workflow.Confirmations(state)] : [], async () =>
            result(await Report.StepAsync("apply", () => ExecuteAsync(workflow, state, [.. steps], unfinished, cancel)))
        );
    }

    /// <summary>Plans steps that need no record to be resumed.</summary>
    /// <param name="question">Null if the steps need no confirmation.</param>
    public PlannedOperation PlanUnrecorded(IReadOnlyList<Step> steps, string? question, CancellationToken cancel)
    {
        return new(steps, question is null || steps.Count == 0 ? [] : [new(question)], TakeAllAsync);

        async Task TakeAllAsync()
        {
            foreach ((int index, Step step) in steps.Index())
            {
                Report.Line(Number(steps.Count - index), step.Brief);
                await TakeAsync(step, [], cancel);
            }
        }
    }

    public Task RunUnrecordedAsync(IReadOnlyList<Step> steps, string? question, CancellationToken cancel) =>
        RunAsync([() => Task.FromResult<PlannedOperation[]>([PlanUnrecorded(steps, question, cancel)])], cancel);

    public void Preview(IEnumerable<Step> steps, int first)
    {
        foreach ((int index, Step step) in steps.Index())
        {
            string possible = step.MayRequire > step.Effect ? $", but may require a {EffectText.Of(step.MayRequire)}" : "";
            Report.Line($"step {first + index}", $"{step.Brief} ({EffectText.ForClients(step.Effect)}{possible})");
        }
    }

    private async Task<Outcome<TState>> PlanAndExecuteAsync<TState>(IWorkflow<TState> workflow, CancellationToken cancel)
    {
        Outcome<TState>? outcome = null;
        await RunAsync([async () => [await PlanAsync(workflow, state => outcome = new(state, Steps), cancel)]], cancel);
        return outcome!;
    }

    /// <summary>Each name is typed once. A name that is typed at the prompt also approves the rest of the plan.</summary>
    private async Task ApproveAsync(PlannedOperation[] operations, CancellationToken cancel)
    {
        Preview(operations.SelectMany(static o => o.Steps), _steps.Count + 1);
        await WorkInProgress.AnnounceAsync(context, operations.SelectMany(static o => o.Steps), cancel);
        Confirmation[] all = context.Options.DryRun ? [] : [.. operations.SelectMany(static o => o.Confirmations)];
        foreach (var named in all.Where(static c => c.Name is not null).GroupBy(static c => c.Name!))
            Report.ConfirmTyped(string.Join(' ', named.Select(static c => c.Text)), named.Key, named.First().Given);
        bool isComposed = operations.Count(static o => o.Steps.Count > 0) > 1;
        foreach (string question in all.Where(static c => c.Name is null).Select(c => isComposed ? "Apply this plan?" : c.Text).Distinct())
            Report.Confirm(question, context.Options.Yes || all.Any(static c => c is { Name: not null, Given: null }));
    }

    private string Number(int left) => $"step {_steps.Count + 1} of {_steps.Count + left + _later}";

    private async Task<TState> ExecuteAsync<TState>(
        IWorkflow<TState> workflow,
        TState state,
        List<Step> approved,
        UnfinishedOperation? unfinished,
        CancellationToken cancel
    )
    {
        DateTimeOffset started = unfinished?.Started ?? context.Clock.GetUtcNow();
        int earlier = _steps.Count;
        List<DeployException> deferred = [];
        UnfinishedOperation? record = null;
        try
        {
            state = await workflow.RefreshAsync(state, null, cancel);
            while (workflow.Plan(state).Where(s => _steps.Skip(earlier).All(d => d.Key != s.Key)).ToList() is [Step step, ..] left)
            {
                string number = Number(left.Count);
                record = Record(workflow, state, started, $"{number}: {step.Title}");
                await RecordAsync(workflow.Kind, [record], cancel);
                if (!IsCovered(step, approved))
                    approved.AddRange(await ConfirmAgainAsync(left, cancel));
                Report.Line(number, step.Brief);
                bool counts = await TakeAsync(step, deferred, cancel);
                state = await workflow.RefreshAsync(state, counts ? step : null, cancel);
            }
        }
        catch (Exception) when (record is not null)
        {
            await Cleanup.TryAsync(Report, $"{record.Name} is unfinished, and 'status' shows how to continue", () =>
                UndoAsync(workflow, state)
            );
            throw;
        }
        // A rotation has no checkpoint after its last step.
        string? standing = record is not null && Conflicts.AwaitsDecision(record.Kind) ? workflow.Checkpoint(state).Standing : null;
        await RecordAsync(workflow.Kind, standing is null ? [] : [Record(workflow, state, started, standing)], cancel);
        if (deferred.Count > 0)
            ExceptionDispatchInfo.Throw(deferred[0]);
        return state;
    }

    private static UnfinishedOperation Record<TState>(IWorkflow<TState> workflow, TState state, DateTimeOffset started, string step)
    {
        Checkpoint checkpoint = workflow.Checkpoint(state);
        return new(workflow.Kind, checkpoint.Name, checkpoint.Remedy, started, step, JsonSerializer.SerializeToElement(checkpoint.Data))
        {
            Command = checkpoint.Command,
            Serves = checkpoint.Standing is not null,
        };
    }

    /// <summary>A risk to data is approved step by step. Any other effect is approved up to the highest one in the plan.</summary>
    private static bool IsCovered(Step step, List<Step> approved) =>
        step.Effect <= Effect.Reload
        || approved.Exists(a => a.MayRequire >= step.Effect)
        || approved.Exists(a => a.Effect >= step.Effect && (a.Effect != Effect.DataAtRisk || a.Key == step.Key));

    private async Task<List<Step>> ConfirmAgainAsync(List<Step> left, CancellationToken cancel)
    {
        string change =
            $"The cluster changed, and the step '{left[0].Title}' is more disruptive than the approved plan: "
            + $"{EffectText.ForClients(left[0].Effect)}.";
        Preview(left, _steps.Count + 1);
        if (!Report.Interactive)
            throw new DeployException(
                ExitCode.NotConfirmed,
                change,
                "Completed steps are kept. Rerun the command to approve the new plan."
            );
        await WorkInProgress.AnnounceAsync(context, left, cancel);
        Report.Confirm($"{change} Continue?", assumeYes: false);
        return left;
    }

    /// <returns>False if the step no longer applied.</returns>
    private async Task<bool> TakeAsync(Step step, List<DeployException> deferred, CancellationToken cancel)
    {
        if (step.Brief != $"{step}")
            Report.Detail("details", $"{step}");
        try
        {
            await Report.StepAsync(step.SpanName, RunTaggedAsync);
        }
        catch (ReplanException)
        {
            return false;
        }
        catch (DeployException e) when (step.DefersFailure)
        {
            Report.Warn(step.Subject, e.Message);
            deferred.Add(e);
        }
        _steps.Add(step);
        return true;

        Task RunTaggedAsync()
        {
            if (Activity.Current is { } span && span.Source == Traces.Source)
                span.SetTag("hapostgres.member", step.Subject).SetTag("hapostgres.reason", step.Reason.Length > 0 ? step.Reason : null);
            return step.Run(cancel);
        }
    }

    private async Task UndoAsync<TState>(IWorkflow<TState> workflow, TState state)
    {
        // A command that took the lock may be finishing this operation.
        if (!await ClusterLock.IsHeldAsync(context, CancellationToken.None))
            return;
        if (await workflow.UndoAsync(state))
            await RecordAsync(workflow.Kind, [], CancellationToken.None);
        else if (await UnfinishedOperation.FindAsync(context, workflow.Kind, CancellationToken.None) is { } record)
            Report.Warn("unfinished", $"{record}. {record.Remedy}");
    }

    private Task RecordAsync(OperationKind kind, UnfinishedOperation[] record, CancellationToken cancel)
    {
        return UnfinishedOperation.Journal(context).ChangeAsync(all => [.. all.Where(Keep), .. record], cancel);

        bool Keep(UnfinishedOperation other)
        {
            if (!Conflicts.Replaces(other.Kind, kind))
                return true;
            if (other.Kind != OperationKind.Restart || kind == OperationKind.Restart)
                return false;
            // An operation without steps does not replace a restart. One with steps may not restart the remaining members.
            bool kept = record.Length == 0;
            Report.Warn("unfinished", $"{other}. {(kept ? other.Remedy : "This operation replaces it. Repeat the restart if necessary.")}");
            return kept;
        }
    }
}
