using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Proxies;
using HAPostgres.Runtime.Workflows.Members;

namespace HAPostgres.Runtime.Workflows.Upgrade;

/// <summary>Switches all members but one to the new major version. The operation stays unfinished until the user decides.</summary>
/// <param name="confirm">The cluster's name; null to prompt for it.</param>
internal sealed class UpgradeWorkflow(CommandContext context, string? confirm) : IWorkflow<UpgradeState>
{
    private readonly HashSet<string> _succeeded = [];
    private Plan? _shown;
    private Func<CancellationToken, Task>? _updates;

    public OperationKind Kind => OperationKind.Upgrade;

    /// <summary>Whether the hosts have the new image, which the trial requires.</summary>
    private bool HasImages => context.PlannedImages.Count == 0;

    private string Cluster => context.Topology.Name;

    public async Task<UpgradeState> ObserveAsync(UnfinishedOperation? unfinished, CancellationToken cancel)
    {
        // The checks are repeated if the cluster has not been changed yet.
        if (unfinished is not null && await ResumeAsync(unfinished, cancel) is { } resumed)
            return resumed;
        (Plan plan, UpgradeState? state) = await new UpgradeChecks(context).RunAsync(HasImages, cancel);
        PlanText.Write(context.Report, plan, _shown);
        _shown = plan;
        return plan.Blockers.Count == 0
            ? state!
            : throw DeployException.Failed(
                string.Join(Environment.NewLine, plan.Blockers.Select(static b => b.Text)),
                "Nothing was changed."
            );
    }

    public IEnumerable<Step> Plan(UpgradeState state)
    {
        UpgradeSteps steps = new(context, state);
        (UpgradeRecord record, string leader) = (state.Record, state.Record.Leader);
        if (record.Stage == UpgradeStage.Switching)
        {
            if (state.Progress.Phase is "prepared")
                yield return new("prepare", "members", "prepare the members' hosts", Effect.Nothing, c => PrepareAsync(state, c));
            if (state.Progress.Phase is "prepared" or "paused")
            {
                yield return steps.Job("pause", "members", "disable failovers and write checkpoints", member: leader);
                yield return steps.Job(
                    "stop",
                    "members",
                    $"pause the poolers and stop version {record.From}",
                    Effect.RestartOfLeader,
                    leader
                );
            }
            string title = $"run pg_upgrade on {leader}, and relink {string.Join(", ", state.Replicas)}";
            yield return new("upgrade", leader, title, Effect.RestartOfLeader, cancel => SwitchAsync(state, cancel));
            yield return steps.Job("wait", "leader", $"wait until version {record.To} accepts writes", Effect.RestartOfLeader);
        }
        Step[] after =
        [
            steps.Archive(state.New),
            steps.Job("extensions", "extensions", "update extensions and collation versions"),
            steps.Job("analyze", "statistics", "collect planner statistics"),
            steps.BackUp(state.New, record.Archives),
        ];
        bool archives = record.Archives || !record.Pending.Contains("backups");
        foreach (Step step in after.Where(s => s.Kind == "archive" ? !archives : record.Pending.Contains(s.Subject)))
            yield return step with
            {
                DefersFailure = true,
                Run = async cancel =>
                {
                    await step.Run(cancel);
                    _succeeded.Add(step.Subject);
                },
            };
    }

    public IEnumerable<Confirmation> Confirmations(UpgradeState state)
    {
        UpgradeRecord record = state.Record;
        string pause = HasImages ? $"about {state.ExpectedPause.TotalSeconds:0} s" : "an unknown time ('plan --yes' estimates it)";
        string warning =
            $"{Cluster} will be upgraded in place from PostgreSQL {record.From} to {record.To}. Reads and writes pause for {pause}. "
            + $"Only {record.Kept} keeps the old data, and it stays stopped until 'deploy --finish'.";
        Confirmation prompt = new(string.Join(' ', [warning, .. state.Warnings]), Cluster, confirm);
        return record.Stage == UpgradeStage.Switching ? [prompt with { Key = $"upgrade {string.Concat(state.Warnings)}" }] : [];
    }

    public Checkpoint Checkpoint(UpgradeState state) => state.Record.Checkpoint(Cluster);

    public Task<UpgradeState> RefreshAsync(UpgradeState state, Step? finished, CancellationToken cancel)
    {
        bool archives = state.Record.Archives || _succeeded.Contains("archives");
        state = state with { Record = state.Record with { Pending = [.. state.Record.Pending.Except(_succeeded)], Archives = archives } };
        return Task.FromResult(finished?.Kind == "wait" ? state.At(UpgradeStage.Serving) : state);
    }

    /// <summary>Restarts the old version if that loses nothing.</summary>
    public async Task<bool> UndoAsync(UpgradeState state)
    {
        if (state.Record.Stage != UpgradeStage.Switching)
            return false;
        try
        {
            if ((await new UpgradeJobs(context, state).RunAsync<UpgradeProgress>("cancel", null, CancellationToken.None)).WasCommitted)
                return false;
            context.Report.Warn("upgrade", $"the upgrade did not succeed; returning to version {state.Record.From} with all data");
            using UpgradeRollback rollback = new(context, confirm);
            await new WorkflowRunner(context).RunAsync(rollback, CancellationToken.None);
            return true;
        }
        catch (DeployException)
        {
            // The job "stop" may have been killed while the leader was still running.
            await Poolers.ResumeAsync(context, CancellationToken.None);
            throw;
        }
    }

    private async Task<UpgradeState?> ResumeAsync(UnfinishedOperation unfinished, CancellationToken cancel)
    {
        var record = UpgradeRecord.Of(unfinished);
        if (record is { Stage: UpgradeStage.Finishing } or { Stage: UpgradeStage.Serving, Pending.Count: 0 })
            throw unfinished.Rejection("deploy");
        if (record.To != context.Topology.Postgres.Version)
            throw DeployException.Failed(
                $"postgres.version is {context.Topology.Postgres.Version}, but {unfinished}. Nothing was changed.",
                $"Set it to {record.To} to continue, or run 'deploy --rollback'."
            );
        UpgradeState state = await UpgradeState.ReadAsync(context, unfinished, cancel);
        // This rollback has only stopped the members. If the kept member is lost, their data is all that remains.
        if (record.Stage == UpgradeStage.RollingBack && state.Progress.Phase == "committed")
            return state.At(UpgradeStage.Switching);
        if (record.Stage == UpgradeStage.RollingBack || state.Progress.Phase == "rolled-back")
            throw DeployException.Failed(
                "The upgrade was canceled. Nothing was changed.",
                "Run 'deploy --rollback' to continue the rollback."
            );
        // If another release started the upgrade, the checks would demand a deployment that the unfinished upgrade prevents.
        if (OtherImages(state.Deployed) != OtherImages(context.Topology))
            return state;
        return state is { Record.Stage: UpgradeStage.Switching, Progress.Phase: "prepared" } ? null : state;

        static (string, string, string) OtherImages(ClusterTopology of) => (of.Etcd.Image, of.PgBouncer.Image, of.HAProxy.Image);
    }

    private async Task PrepareAsync(UpgradeState state, CancellationToken cancel)
    {
        // This creates the configs, whose contents a later run may not have.
        _updates = await PrepareUpdatesAsync(state, cancel);
        UpgradeJobs jobs = new(context, state);
        await Task.WhenAll(state.Members.Select(m => jobs.RunAsync("stage", m, cancel)));
        await Task.WhenAll(state.Members.Select(m => jobs.RunAsync("prepare", m, cancel)));
    }

    /// <summary>The leader is last, because it then commits the upgrade without this process.</summary>
    private Task<Func<CancellationToken, Task>> PrepareUpdatesAsync(UpgradeState state, CancellationToken cancel) =>
        new UpgradeSteps(context, state).PrepareAsync(state.New, [.. state.Replicas, state.Record.Leader], cancel);

    private async Task SwitchAsync(UpgradeState state, CancellationToken cancel)
    {
        await MemberFence.FenceAsync(context, $"{Cluster}_{state.Record.Kept}", cancel);
        await (_updates ?? await PrepareUpdatesAsync(state, cancel))(cancel);
    }
}
