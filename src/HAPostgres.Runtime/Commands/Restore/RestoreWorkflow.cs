using System.Runtime.ExceptionServices;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Proxies;

namespace HAPostgres.Runtime.Commands.Restore;

/// <summary>
/// The order of a restore, which may be interrupted at any point. All members are fenced, the data of one is restored, and the others copy
/// it. A member stays fenced for as long as it has the previous data. The record and the fences tell the next run where to resume.
/// </summary>
internal sealed class RestoreWorkflow(CommandContext context)
{
    private readonly InPlaceRestore _steps = new(context);

    private string Cluster => context.Topology.Name;

    /// <summary>Returns the unfinished restore if the request repeats it, and a new restore otherwise. Changes nothing.</summary>
    /// <exception cref="DeployException">The target cannot be reached, or another restore must be finished or abandoned first.</exception>
    public async Task<UnfinishedRestore> PlanAsync(RestoreRequest request, RestoreSource source, CancellationToken cancel)
    {
        UnfinishedRestore? previous = await UnfinishedRestore.ReadAsync(context, cancel);
        if (previous is not null)
        {
            // A request without a target must not turn an interrupted restore into one to the end of the archive.
            RestoreTarget target = request.Target ?? previous.Target;
            bool same = target == previous.Target && (request.Member ?? previous.Member) == previous.Member;
            bool sameSource = source.Cluster.Name == previous.From;
            if (same && sameSource && previous.Stage != RestoreStage.Abandoning)
                return await ResumeAsync(previous, source, cancel);
            if (previous.CanAbandon || (!sameSource && request.Target is null))
                throw new DeployException(
                    ExitCode.Failed,
                    $"This restore cannot start: {previous.Describe(Cluster)}. Nothing was changed.",
                    previous.Remedy(Cluster)
                );
            context.Report.Warn("restore", $"{previous.Describe(Cluster)}; this restore replaces it and cannot be abandoned");
            request = request with { Target = target, Member = request.Member ?? previous.Member };
        }
        string first = (await RestoreCommand.FirstAsync(context, request.Member, cancel)).Name;
        RestoreTarget wanted = request.Target ?? RestoreTarget.Latest;
        return new(
            _steps.NewId(),
            context.Clock.GetUtcNow(),
            source.Cluster.Name,
            wanted,
            await _steps.FindPathAsync(wanted, source, first, [], cancel),
            first,
            RestoreStage.Recovering,
            // Fenced members without a record: the record was deleted manually.
            Replaces: previous is not null || (await MemberFence.MembersAsync(context, cancel)).Any(MemberFence.IsFenced)
        );
    }

    /// <summary>Requires the cluster's name to be typed.</summary>
    /// <param name="warning">What the restore does from its start.</param>
    public void Confirm(UnfinishedRestore restore, string warning, string? confirm) =>
        context.Report.ConfirmTyped(
            restore.Stage == RestoreStage.Restored
                ? $"{restore.Member} already has the data of {restore.From} as of {restore.Target.Text}. Members of {Cluster} that "
                    + "still have the previous data will rename their data directories and copy the restored data."
                : warning,
            Cluster,
            confirm
        );

    /// <param name="connectArchive">Makes the repositories accept the restored cluster's WAL.</param>
    /// <returns>The restore with the backup that was finally used.</returns>
    public async Task<UnfinishedRestore> RunAsync(
        UnfinishedRestore restore,
        RestoreSource source,
        Func<Task> connectArchive,
        CancellationToken cancel
    )
    {
        restore = await restore.SaveAsync(context, cancel);
        try
        {
            if (restore.Stage == RestoreStage.Recovering || (await _steps.MemberAsync(restore.Member, cancel)).IsFenced())
            {
                await context.Report.StepAsync(
                    "stop all members",
                    "Stopping all members",
                    () => MemberFence.FenceAllAsync(context, cancel)
                );
                restore = await context.Report.StepAsync(
                    $"restore {restore.Member}",
                    $"Restoring {restore.Member} and replaying WAL",
                    () => RecoverAsync(restore, source, cancel)
                );
                await (restore with { Stage = RestoreStage.Restored }).SaveAsync(context, cancel);
                await context.Report.StepAsync(
                    "clear Patroni's state in etcd",
                    "Clearing Patroni's state in etcd",
                    () => _steps.ForgetAsync(cancel)
                );
            }
            await StartMembersAsync(restore, cancel);
        }
        catch (Exception)
        {
            await Cleanup.TryAsync(context.Report, "the restore is unfinished, and 'status' shows how to continue", AfterFailureAsync);
            throw;
        }
        await FinishAsync(
            cancel,
            () =>
                context.Report.StepAsync(
                    "copy the restored data",
                    "Copying the restored data to the replicas",
                    () => ClusterHealth.WaitAsync(context, cancel)
                ),
            // Proxies learn of a leader a little later than Patroni.
            () =>
                context.Report.StepAsync(
                    "ports",
                    "Checking the published ports",
                    () => new PublishedPorts(context).WaitAsync("The cluster is restored", cancel)
                ),
            connectArchive
        );
        _steps.ReportKept(restore.Id);
        context.Report.Good("restored", $"{Cluster} is restored to {restore.Target.Text}, from {RestoreCommand.Origin(restore.Path)}");
        return restore;
    }

    /// <summary>Starts all members with the data that they had before the unfinished restore.</summary>
    /// <param name="confirm">The cluster's name; null to prompt for it.</param>
    /// <exception cref="DeployException">No restore is unfinished, it can no longer be abandoned, or it was not confirmed.</exception>
    public async Task AbandonAsync(string? confirm, CancellationToken cancel)
    {
        UnfinishedRestore restore =
            await UnfinishedRestore.ReadAsync(context, cancel)
            ?? throw new DeployException(
                ExitCode.PreconditionMissing,
                $"{Cluster} has no unfinished restore to abandon. Nothing was changed.",
                "To reverse a finished restore, run 'restore --time' with a time just before it started."
            );
        if (!restore.CanAbandon)
            throw new DeployException(
                ExitCode.Failed,
                $"The restore of {Cluster} to {restore.Target.Text} cannot be abandoned: a member may already have accepted writes on "
                    + "restored data and archived its new timeline. Nothing was changed.",
                restore.Remedy(Cluster)
            );
        context.Report.ConfirmTyped(
            $"The restore of {Cluster} to {restore.Target.Text} will be abandoned. The partly or fully restored copy on "
                + $"{restore.Member} will be deleted, and all members will start with their previous data.",
            Cluster,
            confirm
        );
        await RevertAsync(restore, cancel);
        await context.Report.StepAsync("wait for the members", "Waiting for the members", () => ClusterHealth.WaitAsync(context, cancel));
        await context.Report.StepAsync(
            "ports",
            "Checking the published ports",
            () => new PublishedPorts(context).WaitAsync("The restore is abandoned", cancel)
        );
        context.Report.Good("abandoned", $"{Cluster} runs with the data that it had before the restore");
    }

    private async Task<UnfinishedRestore> ResumeAsync(UnfinishedRestore restore, RestoreSource source, CancellationToken cancel)
    {
        context.Report.Line("resume", restore.Describe(Cluster));
        // A member that is not fenced yet may have extended the archive, or started another timeline.
        return restore.Stage == RestoreStage.Recovering && !(await MemberFence.MembersAsync(context, cancel)).All(MemberFence.IsFenced)
            ? restore with
            {
                Path = await _steps.FindPathAsync(restore.Target, source, restore.Member, [], cancel),
            }
            : restore;
    }

    /// <summary>Restores the first member, and falls back to other backups while the chosen one is corrupt.</summary>
    private async Task<UnfinishedRestore> RecoverAsync(UnfinishedRestore restore, RestoreSource source, CancellationToken cancel)
    {
        List<string> corrupt = [];
        while (true)
        {
            RecoveryPath path = restore.Path;
            context.Report.Line("restore", $"using {RestoreCommand.Origin(path)}");
            if (await _steps.RestoreAsync(restore, source, cancel) is not { } error)
                return restore;
            string failure = $"the backup {path.Backup} is corrupt: {error}";
            if (restore.Target.Set.Length > 0)
                throw new DeployException(
                    ExitCode.Failed,
                    $"{path.Repository}: {failure}.",
                    "With --backup, there is no fallback to another backup. Specify a different backup from 'backups', or use --time."
                );
            context.Report.Warn(
                path.Repository,
                $"{failure}. Falling back to another backup. Run 'restore --verify' to mark the corrupt backup as bad."
            );
            corrupt.Add(path.Backup);
            RecoveryPath next = await _steps.FindPathAsync(restore.Target, source, restore.Member, corrupt, cancel);
            next = next with
            {
                // Another repository may have less WAL. Recovery must then fail, and not end early.
                Newest = string.CompareOrdinal(next.Newest[8..], path.Newest[8..]) < 0 ? path.Newest : next.Newest,
                LastTimeline = Math.Max(next.LastTimeline, path.LastTimeline),
            };
            restore = await (restore with { Path = next }).SaveAsync(context, cancel);
        }
    }

    /// <summary>The other members keep their data until the restored member is the leader.</summary>
    private async Task StartMembersAsync(UnfinishedRestore restore, CancellationToken cancel)
    {
        IReadOnlyList<DeployedMember> members = await MemberFence.MembersAsync(context, cancel);
        DeployedMember[] old = [.. members.Where(m => m.Name != restore.Member && m.IsFenced())];
        foreach (DeployedMember member in members.Except(old))
            await MemberFence.ReleaseAsync(context, member, cancel);
        await context.Report.StepAsync(
            "leader",
            $"Waiting for {restore.Member} to become the leader",
            () => WaitForLeaderAsync(restore, old, cancel)
        );
        await context.Report.StepAsync(
            "keep the other members' data aside",
            "Renaming the data directories of the replicas",
            async () =>
            {
                // A host that is down does not keep the members on other hosts from starting.
                Task[] moves = [.. old.Select(m => _steps.AsideAsync(m.Name, restore.Id, cancel))];
                await Task.WhenAny(Task.WhenAll(moves));
                foreach ((DeployedMember member, _) in old.Zip(moves).Where(static m => m.Second.IsCompletedSuccessfully))
                    await MemberFence.ReleaseAsync(context, member, cancel);
                await Task.WhenAll(moves);
            }
        );
    }

    private async Task WaitForLeaderAsync(UnfinishedRestore restore, DeployedMember[] old, CancellationToken cancel)
    {
        bool found = await Wait.UntilAsync(
            context.Clock,
            context.Options.Timeout,
            async () =>
                (await context.Observer.LookAsync(cancel)).IsSeen(out ClusterView? view, out _)
                && view.ServingLeader is { } leader
                && old.All(m => m.Name != leader.Name),
            cancel
        );
        if (!found)
            throw new DeployException(
                ExitCode.TimedOut,
                $"{restore.Member} has not become the leader {context.Options.Timeout.TotalSeconds:0} s after its data was restored.",
                $"Check 'logs {restore.Member}'. The previous data is in data.before-{restore.Id} in the member's directory."
            );
    }

    /// <summary>
    /// Runs the remaining steps and deletes the record, even if a step fails. No member has the previous data any more, and the repair may
    /// need a command that the record would block.
    /// </summary>
    private async Task FinishAsync(CancellationToken cancel, params Func<Task>[] steps)
    {
        ExceptionDispatchInfo? failure = null;
        foreach (Func<Task> step in steps)
        {
            try
            {
                await step();
            }
            catch (DeployException e)
            {
                if (failure is not null)
                    context.Report.Warn("restore", e.Message);
                failure ??= ExceptionDispatchInfo.Capture(e);
            }
        }
        await UnfinishedRestore.ClearAsync(context, cancel);
        failure?.Throw();
    }

    /// <summary>Also runs after Ctrl-C, so that a restore that has not replaced anything does not leave the cluster stopped.</summary>
    private async Task AfterFailureAsync()
    {
        // The command that took the lock may be finishing this restore.
        if (!await ClusterLock.IsHeldAsync(context, CancellationToken.None))
            return;
        UnfinishedRestore? restore = await UnfinishedRestore.ReadAsync(context, CancellationToken.None);
        if (restore is { CanAbandon: true })
        {
            context.Report.Warn("restore", "the restore did not succeed; restarting the members with their previous data");
            await RevertAsync(restore, CancellationToken.None);
        }
        else if (restore is not null)
            context.Report.Warn("unfinished", $"{restore.Describe(Cluster)}. {restore.Remedy(Cluster)}");
    }

    private async Task RevertAsync(UnfinishedRestore restore, CancellationToken cancel)
    {
        await (restore with { Stage = RestoreStage.Abandoning }).SaveAsync(context, cancel);
        IReadOnlyList<DeployedMember> members = await MemberFence.MembersAsync(context, cancel);
        // If the first member is not fenced, its data was never touched or is already back.
        Task undo = members.Any(m => m.Name == restore.Member && m.IsFenced())
            ? context.Report.StepAsync(
                $"revert {restore.Member}",
                $"Reverting {restore.Member} to its previous data",
                () => _steps.UndoAsync(restore, cancel)
            )
            : Task.CompletedTask;
        await Task.WhenAny(undo);
        // The other members start even if the first member's host is lost.
        await Task.WhenAll([
            undo,
            .. members
                .Where(m => m.Name != restore.Member || undo.IsCompletedSuccessfully)
                .Select(m => MemberFence.ReleaseAsync(context, m, cancel)),
        ]);
        await UnfinishedRestore.ClearAsync(context, cancel);
    }
}
