using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Workflows.Import;

/// <summary>What the operations of an import share. Their steps are requests to the import service, and each can be repeated.</summary>
/// <param name="during">The stage that is recorded once the service has been started.</param>
/// <param name="goal">The stage after the last step.</param>
internal abstract class ImportWorkflow(CommandContext context, ImportState observed, ImportStage during, ImportStage goal)
    : IWorkflow<ImportState>
{
    private readonly HashSet<string> _notices = [];

    public OperationKind Kind => OperationKind.Import;

    protected CommandContext Context => context;

    /// <summary>The last response of the service.</summary>
    protected ImportProgress? Progress { get; private set; } = observed.Progress;

    public Task<ImportState> ObserveAsync(UnfinishedOperation? unfinished, CancellationToken cancel)
    {
        if (Progress is not null)
            Check(Progress);
        return Task.FromResult(observed);
    }

    public abstract IEnumerable<Step> Plan(ImportState state);

    public abstract IEnumerable<Confirmation> Confirmations(ImportState state);

    public Task<ImportState> RefreshAsync(ImportState state, Step? finished, CancellationToken cancel)
    {
        if (finished is null && state.MayNeedService)
            return Task.FromResult(state);
        if (finished is { Kind: "start" } && Progress is not null)
            Check(Progress);
        return Task.FromResult(state.At(finished?.Key == Plan(state).Last().Key ? goal : during));
    }

    public virtual Task<bool> UndoAsync(ImportState state) => Task.FromResult(false);

    public Checkpoint Checkpoint(ImportState state)
    {
        (string command, string purpose, string? standing) = state.Record.Stage switch
        {
            ImportStage.Copying => ("deploy", "to continue, or 'deploy --rollback' to abandon the import", "the copy was requested"),
            ImportStage.Ready => ("promote", "to cut over, or 'deploy --rollback' to abandon the import", "before the cutover"),
            ImportStage.Promoting => (
                "promote",
                "to continue, or 'deploy --rollback' to abandon the import or undo the cutover",
                "at the cutover"
            ),
            ImportStage.Promoted => ("deploy --finish", "to end the import and clean up the source", "after the cutover"),
            ImportStage.Returning => ("deploy --rollback", "to continue the return to the source", "at the rollback"),
            ImportStage.Finishing => ("deploy --finish", "to continue", null),
            _ => ("deploy --rollback", "to continue", null),
        };
        return Workflows.Checkpoint.Of($"an import of {state.Record.Source}", command, purpose, state.Record) with { Standing = standing };
    }

    /// <summary>Throws if the operation does not suit the state of the service.</summary>
    protected virtual void Check(ImportProgress progress) { }

    public virtual string Result(ImportState state) => $"{Progress}. {Checkpoint(state).Remedy}";

    protected IEnumerable<Step> StartService(ImportState state)
    {
        // Connections that are routed to the source pass through the service.
        Effect effect = state.Progress is { Routes: true, IsPromoted: false } ? Effect.Restart : Effect.Nothing;
        if (state.MayNeedService)
            yield return new("start", "import", "start the import service", effect, StartAsync);

        async Task StartAsync(CancellationToken cancel)
        {
            // Replacing the service restarts a running copy, so one failed read is not a sufficient reason.
            if (!state.NeedsService && (await Observation.OfAsync(() => RequestAsync("wait", cancel), cancel)).IsSeen(out _, out _))
                return;
            await new ImportService(context).StartAsync(state.Record.Id, cancel);
            await RequestAsync("wait", cancel);
        }
    }

    protected Step Request(string request, string title, Effect effect = Effect.Nothing) =>
        new(request, "import", title, effect, cancel => RequestAsync(request, cancel)) { KeepsMembers = true };

    /// <summary>Requests a copy, and reports its progress until it is complete. The copy continues if this process ends.</summary>
    protected Step Copy(string request, string title, Effect effect) =>
        new("copy", "import", title, effect, cancel => CopyAsync(request, cancel)) { KeepsMembers = true };

    private async Task CopyAsync(string request, CancellationToken cancel)
    {
        await RequestAsync(request, cancel);
        for (long worked = context.Clock.GetTimestamp(); Progress!.Phase == "copying"; )
        {
            context.Report.Line("import", $"{Progress}");
            var answer = await Observation.OfAsync(() => RequestAsync("wait", cancel), cancel);
            if (!answer.IsSeen(out _, out string? reason))
                context.Report.Warn("could not read", $"{ImportProgress.Subject}: {reason}");
            if ((reason ?? Progress.Problem) is not { } problem)
                worked = context.Clock.GetTimestamp();
            else if (context.Clock.GetElapsedTime(worked) > context.Options.Timeout)
                throw new DeployException(ExitCode.TimedOut, $"The copy is not progressing: {problem}.", "Fix the cause.");
            else
                await Task.Delay(TimeSpan.FromSeconds(2), context.Clock, cancel);
        }
        if (Progress.Failure is { } failure)
            throw DeployException.Failed($"The copy failed: {failure}.", "Fix the cause, then run 'deploy' to copy again.");
    }

    protected async Task<ImportProgress> RequestAsync(string request, CancellationToken cancel)
    {
        Progress = await ImportProgress.RequestAsync(context, request, cancel);
        foreach (string notice in Progress.Notices.Where(_notices.Add))
            context.Report.Warn("import", notice);
        return Progress;
    }
}
