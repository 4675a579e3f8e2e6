using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Workflows.Members;

namespace HAPostgres.Runtime.Workflows.Restore;

/// <param name="Confirm">The name of the cluster whose data is replaced; null to prompt for it.</param>
/// <param name="Target">Null for the target of the unfinished restore or, if there is none, for the end of the archive.</param>
/// <param name="Member">The member to restore first; null for the leader.</param>
internal sealed record RestoreRequest(string? Confirm, RestoreTarget? Target = null, string? Member = null);

/// <param name="Members">The members before the first step of this run.</param>
/// <param name="Started">Whether a previous run started the restored member.</param>
/// <param name="ForeignArchives">A warning about archives that another cluster owns; empty if there are none.</param>
internal sealed record RestoreState(
    UnfinishedRestore Restore,
    IReadOnlyList<DeployedMember> Members,
    string? Leader,
    bool Started,
    string ForeignArchives
);

/// <summary>
/// Fences all members, restores the data of one, and lets the others copy it. A member stays fenced for as long as it has the previous
/// data. The checkpoint and the fences tell the next run where to resume.
/// </summary>
/// <param name="origin">The cluster that was backed up, if it is another one.</param>
internal sealed class RestoreWorkflow(CommandContext context, RestoreRequest request, CommandContext? origin = null)
    : IWorkflow<RestoreState>
{
    private readonly Recovery _recovery = new(context, origin ?? context);
    private readonly ArchiveOwnership _archives = new(context);
    private readonly FinalWal _wal = new(context);
    private RecoveryPath? _fallback;
    private string? _archiver;

    public OperationKind Kind => OperationKind.Restore;

    public bool RetriesRequests => true;

    private string Cluster => context.Topology.Name;

    private ClusterTopology Source => (origin ?? context).Topology;

    /// <summary>The repositories that must be prepared for the WAL of another cluster's data.</summary>
    private IEnumerable<BackupRepository> TargetRepositories => origin is null ? [] : context.Topology.Backup?.Repositories ?? [];

    public async Task<RestoreState> ObserveAsync(UnfinishedOperation? unfinished, CancellationToken cancel)
    {
        IReadOnlyList<DeployedMember> members = await MemberFence.MembersAsync(context, cancel);
        if (origin is not null)
            TargetCluster.Check(Source, context.Topology, deployed: members.Count > 0);
        BackupProbe.Stated(Source);
        if (members.Count == 0)
            throw DeployException.PreconditionMissing($"{Cluster} is not deployed.", "Run 'deploy' first.");
        UnfinishedRestore? restore = UnfinishedRestore.Of(unfinished);
        Observation<ClusterView> look = await context.Observer.LookAsync(cancel);
        // A request without a target must not turn an interrupted restore into one to the end of the archive.
        RestoreTarget target = request.Target ?? restore?.Target ?? RestoreTarget.Latest;
        string first = request.Member is null && restore is not null ? restore.Member : FirstMember(look);
        if (
            restore is null or { Stage: RestoreStage.Abandoning }
            || (restore.Target, restore.Member, restore.From) != (target, first, Source.Name)
        )
        {
            if (restore is not null && (restore.CanAbandon || (restore.From != Source.Name && request.Target is null)))
                throw DeployException.Failed($"This restore cannot start: {unfinished}. Nothing was changed.", unfinished!.Remedy);
            if (target == RestoreTarget.Latest && context.Topology.Postgres.Version < Source.Postgres.Version)
                throw DeployException.BadUsage(
                    $"postgres.version is {Source.Postgres.Version} in {Source.Name} and {context.Topology.Postgres.Version} in {Cluster}, "
                        + "so only data from before a major upgrade can be restored. Nothing was changed.",
                    $"Select that data with --time, --name, --lsn or --backup. For the latest data, use the same version in {Cluster}."
                );
            // Members are fenced without a record if the record was deleted manually.
            bool replaces = restore is not null || members.Any(static m => m.IsFenced);
            if (replaces)
                context.Report.Warn("restore", "this restore replaces an unfinished one and cannot be abandoned");
            RecoveryPath path = await FindPathAsync(target, first, cancel);
            restore = new(new MemberData(context).NewId(), Source.Name, target, path, first, RestoreStage.Recovering, replaces);
        }
        // A member that is not fenced yet may have extended the archive, or started another timeline.
        else if (restore.Stage == RestoreStage.Recovering && !members.All(static m => m.IsFenced))
            restore = restore with { Path = await FindPathAsync(target, first, cancel) };
        return new(
            restore,
            members,
            look.IsSeen(out ClusterView? view, out _) ? view.Leader?.Name : first,
            Started: restore.Stage == RestoreStage.Restored && members.Any(m => m.Name == first && !m.IsFenced),
            origin is null ? await _archives.LookAsync(cancel) : ""
        );
    }

    public IEnumerable<Step> Plan(RestoreState state)
    {
        SharedSteps shared = new(context);
        (UnfinishedRestore restore, string first) = (state.Restore, state.Restore.Member);
        if (state.ForeignArchives.Length > 0)
            yield return new("leave-archive", "archives", "mark the archives of the other swarm", Effect.Nothing, _archives.LeaveAsync);
        if (!state.Started)
        {
            bool archives = context.Topology.Backup is not null && !state.Members.All(static m => m.IsFenced);
            if (origin is null && !state.Members.Any(static m => m.IsFenced))
                yield return new("record-roles", "leader", "record the current roles", Effect.Nothing, cancel =>
                    RestoredAccess.RecordAsync(context, restore, cancel)
                );
            if (archives)
                yield return new("switch-wal", "leader", "archive the current WAL", Effect.Nothing, SwitchWalAsync);
            yield return shared.StopMembers(state.Members, state.Leader);
            if (archives || restore.Archiver is not null)
                yield return new("push-wal", "leader", "archive the WAL written during the shutdown", Effect.Nothing, cancel =>
                    restore.Archiver is { } member ? _wal.PushAsync(member, cancel) : Task.CompletedTask
                );
            yield return new("restore", first, $"restore {first}", Effect.DataAtRisk, cancel => RecoverAsync(restore, cancel))
            {
                Reason = $"from {restore.Path.Describe()}",
            };
            yield return shared.ClearPatroniState();
        }
        // These members keep the previous data until the restored member is the leader.
        DeployedMember[] old = [.. state.Members.Where(m => m.Name != first && (!state.Started || m.IsFenced))];
        yield return shared.StartMembers(first, state.Members.Except(old));
        yield return shared.WaitForLeader(
            first,
            $"Check 'logs {first}'. The previous data is in data.before-{restore.Id} in the member's directory.",
            view => old.All(m => m.Name != view.ServingLeader!.Name)
        );
        yield return shared.RenameData("the replicas", old, restore.Id, start: true) with
        {
            SpanName = "keep the other members' data aside",
        };
        yield return shared.WaitForReplicas() with
        {
            SpanName = "copy the restored data",
        };
        yield return shared.WaitForPorts("The cluster is restored");
        if (state.ForeignArchives.Length > 0)
            yield return Archive("archives", "take over the archives", _archives.TakeAsync);
        foreach (BackupRepository r in TargetRepositories)
            yield return Archive(r.Name, $"archive into {r.Name}", cancel => TargetCluster.AcceptAsync(context, r, cancel));

        static Step Archive(string subject, string title, Func<CancellationToken, Task> run) =>
            new("connect-archive", subject, title, Effect.Nothing, run) { DefersFailure = true };
    }

    public IEnumerable<Confirmation> Confirmations(RestoreState state)
    {
        UnfinishedRestore restore = state.Restore;
        string warning =
            restore.Stage == RestoreStage.Restored
                ? $"{restore.Member} already has the data of {restore.From} as of {restore.Target.Text}. Members of {Cluster} that "
                    + "still have the previous data will rename their data directories and copy the restored data."
            : origin is not null
                ? $"All members of {Cluster} will stop, and its data will be replaced with the data of {restore.From} as of "
                    + $"{restore.Target.Text}, from {restore.Path.Describe()}. The current data directories are renamed and kept. "
                    + $"{restore.From} is not affected."
            : $"All members of {Cluster} will stop, and the cluster will be restored to {restore.Target.Text}, from "
                + $"{restore.Path.Describe()}. Later writes will be lost. The current data directories are renamed and kept. "
                + $"{restore.Member} is restored first and becomes the leader.";
        return [new(warning + state.ForeignArchives + _archives.Unseen, Cluster, request.Confirm)];
    }

    public Checkpoint Checkpoint(RestoreState state) => state.Restore.Checkpoint(Cluster);

    public Task<RestoreState> RefreshAsync(RestoreState state, Step? finished, CancellationToken cancel)
    {
        RestoreStage stage = finished?.Kind == "restore" ? RestoreStage.Restored : state.Restore.Stage;
        string? archiver = finished?.Kind switch
        {
            "switch-wal" => _archiver ?? state.Restore.Archiver,
            "push-wal" => null,
            _ => state.Restore.Archiver,
        };
        UnfinishedRestore restore = state.Restore with { Stage = stage, Path = _fallback ?? state.Restore.Path, Archiver = archiver };
        return Task.FromResult(state with { Restore = restore, Leader = archiver ?? state.Leader });
    }

    /// <summary>A restore that has not replaced anything does not leave the cluster stopped.</summary>
    public async Task<bool> UndoAsync(RestoreState state)
    {
        if (UnfinishedRestore.Of(await UnfinishedOperation.FindAsync(context, Kind, CancellationToken.None)) is not { CanAbandon: true })
            return false;
        context.Report.Warn("restore", "the restore did not succeed; restarting the members with their previous data");
        await new WorkflowRunner(context).RunAsync(new AbandonRestoreWorkflow(context, null, automatic: true), CancellationToken.None);
        return true;
    }

    private async Task SwitchWalAsync(CancellationToken cancel) => _archiver = await _wal.SwitchAsync(cancel);

    private async Task RecoverAsync(UnfinishedRestore restore, CancellationToken cancel)
    {
        _fallback = await _recovery.RestoreAsync(restore, cancel);
        if (_fallback is not null)
            throw new ReplanException();
    }

    private async Task<RecoveryPath> FindPathAsync(RestoreTarget target, string first, CancellationToken cancel)
    {
        RecoveryPath path = await _recovery.FindPathAsync(target, first, cancel);
        // A timeline with the number of one that an earlier restore began would never be archived.
        foreach (BackupRepository r in TargetRepositories)
            path = path with { LastTimeline = Math.Max(path.LastTimeline, await TargetCluster.LastTimelineAsync(context, r, cancel)) };
        return path;
    }

    private string FirstMember(Observation<ClusterView> look)
    {
        string[] eligible = [.. context.Topology.Patroni.Members.Where(static m => m.MayLead).Select(static m => m.Name)];
        if (request.Member is { } name)
            return eligible.Contains(name)
                ? name
                : throw DeployException.BadUsage(
                    $"{name} is not a member that can become the leader.",
                    $"Eligible members: {string.Join(", ", eligible)}."
                );
        return look.IsSeen(out ClusterView? view, out string? reason)
            ? eligible.FirstOrDefault(m => m == view.Leader?.Name, eligible[0])
            : throw DeployException.PreconditionMissing(
                $"The leader is restored first by default, but the cluster state could not be read: {reason}.",
                "Specify the member to restore first with --member NAME."
            );
    }
}
