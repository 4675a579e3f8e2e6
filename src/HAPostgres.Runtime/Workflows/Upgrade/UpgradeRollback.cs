using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Proxies;
using HAPostgres.Runtime.Repositories;
using HAPostgres.Runtime.Workflows.Members;

namespace HAPostgres.Runtime.Workflows.Upgrade;

/// <summary>Returns an unfinished upgrade to the old version: in place before the commit, and from the kept member after it.</summary>
/// <param name="confirm">The cluster's name; null to prompt for it.</param>
internal sealed class UpgradeRollback(CommandContext command, string? confirm) : IWorkflow<UpgradeState>, IDisposable
{
    private CommandContext? _old;
    private IReadOnlyList<DeployedMember> _members = [];

    public OperationKind Kind => OperationKind.Upgrade;

    public async Task<UpgradeState> ObserveAsync(UnfinishedOperation? unfinished, CancellationToken cancel)
    {
        if (UpgradeRecord.Of(unfinished!).Stage == UpgradeStage.Finishing)
            throw unfinished!.Rejection("deploy --rollback");
        UpgradeState state = await UpgradeState.ReadAsync(command, unfinished!, cancel);
        if (state is { Record.Stage: UpgradeStage.Serving, Progress.WasCommitted: false })
            throw DeployException.Failed(
                "The upgrade cannot be rolled back, because etcd has lost its state. Nothing was changed.",
                "Run 'deploy --finish'. To return to the old version, restore a backup into another cluster."
            );
        _old = command.With(state.Deployed);
        _members = await MemberFence.MembersAsync(_old, cancel);
        UpgradeJobs jobs = new(_old, state);
        if (state.Progress.Phase == "committed")
            await jobs.RunAsync("check-kept", state.Record.Kept, cancel);
        IEnumerable<string> down = state.Members.Except(await jobs.AvailableAsync(cancel));
        // Until the cancellation has succeeded, the upgrade can still commit and be continued.
        return (state.Progress.WasCommitted ? state.At(UpgradeStage.RollingBack) : state) with
        {
            Warnings = [.. down.Select(static m => $"The host of {m} is unreachable. Make sure that it is powered off.")],
        };
    }

    public IEnumerable<Step> Plan(UpgradeState state)
    {
        CommandContext context = _old!;
        (SharedSteps shared, UpgradeSteps steps, UpgradeRecord record) = (new(context), new(context, state), state.Record);
        if (state.Progress.Phase == "committed")
        {
            yield return shared.StopMembers(_members, record.Leader);
            yield return steps.Job("roll-back", "etcd", $"return to the data of {record.Kept}", Effect.DataAtRisk);
        }
        else if (state.Progress.Phase != "rolled-back")
            yield return new("cancel", "etcd", "cancel the upgrade", Effect.Nothing, cancel => CancelAsync(state, cancel));
        string title = $"start the members with version {record.From}";
        yield return new("start", "members", title, Effect.Nothing, cancel => steps.ApplyAsync(state.Old, state.Members, cancel));
        yield return shared.WaitForLeader(state.Progress.WasCommitted ? record.Kept : "a member", "Run 'logs <member>' to find the cause.");
        yield return new("resume", "poolers", "resume the poolers", Effect.Nothing, cancel => Poolers.ResumeAsync(context, cancel));
        if (state.Progress.WasCommitted)
            yield return steps.BackUp(state.Old, archives: false);
        // A member on an unreachable host reverts its data when it starts.
        if (state.Warnings.Count == 0)
            yield return shared.WaitForReplicas();
        yield return steps.Clean(state.Old);
    }

    public IEnumerable<Confirmation> Confirmations(UpgradeState state)
    {
        (UpgradeRecord record, string cluster) = (state.Record, command.Topology.Name);
        string warning =
            $"{cluster} will return to PostgreSQL {record.From} with the data of {record.Kept}. All writes since "
            + $"{StoredBackup.Utc(DateTimeOffset.FromUnixTimeSeconds((long)state.Progress.Paused))} will be discarded. The other members "
            + $"rename their data directories to data.before-{record.Id} and copy the data again.";
        return state.Progress.Phase == "committed" ? [new(string.Join(' ', [warning, .. state.Warnings]), cluster, confirm)] : [];
    }

    public Checkpoint Checkpoint(UpgradeState state) => state.Record.Checkpoint(command.Topology.Name);

    public Task<UpgradeState> RefreshAsync(UpgradeState state, Step? finished, CancellationToken cancel) =>
        Task.FromResult(finished is null ? state : state.At(UpgradeStage.RollingBack));

    public void Dispose() => _old?.Dispose();

    private async Task CancelAsync(UpgradeState state, CancellationToken cancel)
    {
        if ((await new UpgradeJobs(_old!, state).RunAsync<UpgradeProgress>("cancel", null, cancel)).WasCommitted)
            throw DeployException.Failed(
                $"Version {state.Record.To} has started in the meantime, so a rollback would discard writes.",
                "Run 'deploy --rollback' again to confirm that, or 'deploy' to continue the upgrade."
            );
    }
}
