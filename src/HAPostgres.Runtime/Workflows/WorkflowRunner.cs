using System.Diagnostics;
using System.Runtime.ExceptionServices;
using System.Text.Json;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Workflows;

/// <summary>Previews, confirms, records and executes an operation. It plans again before every step.</summary>
internal sealed class WorkflowRunner(CommandContext context)
{
    private Reporter Report => context.Report;

    public Task<Outcome<TState>> RunAsync<TState>(IWorkflow<TState> workflow, CancellationToken cancel) =>
        workflow.RetriesRequests
            ? context.Swarm.Retries.DuringAsync(() => PlanAndExecuteAsync(workflow, cancel), text => Report.Warn("manager", text), cancel)
            : PlanAndExecuteAsync(workflow, cancel);

    private async Task<Outcome<TState>> PlanAndExecuteAsync<TState>(IWorkflow<TState> workflow, CancellationToken cancel)
    {
        UnfinishedOperation? unfinished = await UnfinishedOperation.FindAsync(context, workflow.Kind, cancel);
        if (unfinished is not null)
            Report.Line("found", $"{unfinished}");
        TState state = await workflow.ObserveAsync(unfinished, cancel);
        List<Step> planned = [.. workflow.Plan(state)];
        Preview(planned, first: 1);
        if (context.Options.DryRun)
            return new(state, planned);
        foreach (Confirmation confirmation in planned.Count > 0 ? workflow.Confirmations(state) : [])
        {
            if (confirmation.Name is null)
                Report.Confirm(confirmation.Text, context.Options.Yes);
            else
                Report.ConfirmTyped(confirmation.Text, confirmation.Name, confirmation.Given);
        }
        DateTimeOffset started = unfinished?.Started ?? context.Clock.GetUtcNow();
        return await Report.StepAsync("apply", () => ExecuteAsync(workflow, state, planned, started, cancel));
    }

    /// <summary>Previews, confirms and executes steps that need no record to be resumed.</summary>
    /// <param name="question">Null if the steps need no confirmation.</param>
    public async Task RunUnrecordedAsync(IReadOnlyList<Step> steps, string? question, CancellationToken cancel)
    {
        Preview(steps, first: 1);
        if (steps.Count == 0 || context.Options.DryRun)
            return;
        if (question is not null)
            Report.Confirm(question, context.Options.Yes);
        foreach ((int index, Step step) in steps.Index())
        {
            Report.Line($"step {index + 1} of {steps.Count}", step.Brief);
            await TakeAsync(step, [], cancel);
        }
    }

    public void Preview(IEnumerable<Step> steps, int first)
    {
        foreach ((int index, Step step) in steps.Index())
        {
            string possible = step.MayRequire > step.Effect ? $", but may require a {EffectText.Of(step.MayRequire)}" : "";
            Report.Line($"step {first + index}", $"{step.Brief} ({EffectText.ForClients(step.Effect)}{possible})");
        }
    }

    private async Task<Outcome<TState>> ExecuteAsync<TState>(
        IWorkflow<TState> workflow,
        TState state,
        List<Step> approved,
        DateTimeOffset started,
        CancellationToken cancel
    )
    {
        List<Step> done = [];
        List<DeployException> deferred = [];
        UnfinishedOperation? record = null;
        try
        {
            state = await workflow.RefreshAsync(state, null, cancel);
            while (workflow.Plan(state).Where(s => done.TrueForAll(d => d.Key != s.Key)).ToList() is [Step step, ..] left)
            {
                string number = $"step {done.Count + 1} of {done.Count + left.Count}";
                record = Record(workflow, state, started, $"{number}: {step.Title}");
                await RecordAsync(workflow.Kind, [record], cancel);
                if (!IsCovered(step, approved))
                    approved.AddRange(ConfirmAgain(left, done.Count + 1));
                Report.Line(number, step.Brief);
                bool counts = await TakeAsync(step, deferred, cancel);
                if (counts)
                    done.Add(step);
                state = await workflow.RefreshAsync(state, counts ? step : null, cancel);
            }
        }
        catch (Exception) when (record is not null)
        {
            await Cleanup.TryAsync(
                Report,
                $"{record.Name} is unfinished, and 'status' shows how to continue",
                () => UndoAsync(workflow, state)
            );
            throw;
        }
        // A rotation has no checkpoint after its last step.
        string? standing = record is not null && Conflicts.AwaitsDecision(record.Kind) ? workflow.Checkpoint(state).Standing : null;
        await RecordAsync(workflow.Kind, standing is null ? [] : [Record(workflow, state, started, standing)], cancel);
        if (deferred.Count > 0)
            ExceptionDispatchInfo.Throw(deferred[0]);
        return new(state, done);
    }

    private static UnfinishedOperation Record<TState>(IWorkflow<TState> workflow, TState state, DateTimeOffset started, string step)
    {
        Checkpoint checkpoint = workflow.Checkpoint(state);
        return new(workflow.Kind, checkpoint.Name, checkpoint.Remedy, started, step, JsonSerializer.SerializeToElement(checkpoint.Data))
        {
            Serves = checkpoint.Standing is not null,
        };
    }

    /// <summary>A risk to data is approved step by step. Any other effect is approved up to the highest one in the plan.</summary>
    private static bool IsCovered(Step step, List<Step> approved) =>
        step.Effect <= Effect.Reload
        || approved.Exists(a => a.MayRequire >= step.Effect)
        || approved.Exists(a => a.Effect >= step.Effect && (a.Effect != Effect.DataAtRisk || a.Key == step.Key));

    private List<Step> ConfirmAgain(List<Step> left, int first)
    {
        string change =
            $"The cluster changed, and the step '{left[0].Title}' is more disruptive than the approved plan: "
            + $"{EffectText.ForClients(left[0].Effect)}.";
        Preview(left, first);
        if (!Report.Interactive)
            throw new DeployException(
                ExitCode.NotConfirmed,
                change,
                "Completed steps are kept. Rerun the command to approve the new plan."
            );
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
