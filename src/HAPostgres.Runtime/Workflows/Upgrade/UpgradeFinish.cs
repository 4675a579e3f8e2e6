using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Runtime.Workflows.Upgrade;

/// <summary>Replaces the data of the kept member, which makes the upgrade permanent.</summary>
/// <param name="confirm">The cluster's name; null to prompt for it.</param>
/// <param name="withoutBackup">Whether to delete the old data even if the new version has no backup.</param>
internal sealed class UpgradeFinish(CommandContext context, string? confirm, bool withoutBackup) : IWorkflow<UpgradeState>
{
    private bool _requiresBackup;

    public OperationKind Kind => OperationKind.Upgrade;

    private string Cluster => context.Topology.Name;

    public async Task<UpgradeState> ObserveAsync(UnfinishedOperation? unfinished, CancellationToken cancel)
    {
        if (unfinished is null)
            throw DeployException.BadUsage($"No major upgrade of {Cluster} is unfinished.", "Run 'deploy' without --finish.");
        var record = UpgradeRecord.Of(unfinished);
        if (record.Stage is not (UpgradeStage.Serving or UpgradeStage.Finishing))
            throw unfinished.Rejection("deploy --finish");
        if (record.To != context.Topology.Postgres.Version)
            throw DeployException.Failed(
                $"postgres.version is {context.Topology.Postgres.Version}, but the cluster runs version {record.To}. Nothing was changed.",
                $"Set it to {record.To} to finish the upgrade, or run 'deploy --rollback'."
            );
        UpgradeState state = await UpgradeState.ReadAsync(context, unfinished, cancel);
        bool hasOldData = record.Stage == UpgradeStage.Serving || await IsStoppedAsync(record.Kept, cancel);
        if (hasOldData)
            await RequireLeaderAsync(state, cancel);
        _requiresBackup = hasOldData && !withoutBackup && record.Pending.Contains("backups");
        // A rollback remains possible until the backup has succeeded.
        return _requiresBackup ? state : state.At(UpgradeStage.Finishing);
    }

    public IEnumerable<Step> Plan(UpgradeState state)
    {
        UpgradeSteps steps = new(context, state);
        string kept = state.Record.Kept;
        Step backup = steps.BackUp(state.New, state.Record.Archives);
        if (_requiresBackup)
            yield return backup with
            {
                DefersFailure = false,
                Run = cancel => RequireAsync(backup, kept, cancel),
            };
        // No later command updates the stanza.
        else if (state.Record.Pending.Contains("backups") && !state.Record.Archives)
            yield return steps.Archive(state.New);
        yield return new("finish", kept, $"delete the old data of {kept}, and start it", Effect.DataAtRisk, FinishAsync);
        yield return new SharedSteps(context).WaitForReplicas();
        yield return steps.Clean(state.New);

        async Task FinishAsync(CancellationToken cancel)
        {
            await new UpgradeJobs(context, state).RunAsync("finish", null, cancel);
            await steps.ApplyAsync(state.New, [kept], cancel);
            DeploymentHistory history = new(context);
            ClusterState swarm = await new StateReader(context).StackAsync(cancel);
            DesiredState wanted = DesiredState
                .Of(context.Topology, context.Swarm.SwarmId)
                .WithHostNames(context.Topology, swarm.Nodes)
                .WithDeployedUrls(context.Topology, swarm);
            await new Revocations(context).AddAsync(swarm.DeployedTopologies, cancel);
            DeploymentRecord record = await history.BeginAsync(state.New, rollback: false, cancel);
            await history.CompleteAsync(record with { IsPartial = !state.New.SameAs(wanted) }, cancel);
        }
    }

    public IEnumerable<Confirmation> Confirmations(UpgradeState state)
    {
        UpgradeRecord record = state.Record;
        string skipped = string.Join(" and ", record.Pending.Except(["backups"]));
        string pending = skipped.Length > 0 ? $" The {skipped} are NOT updated. Only a 'deploy' before the finish retries that." : "";
        if (!_requiresBackup && record.Pending.Contains("backups"))
            pending += $" Version {record.To} may have NO BACKUP, so writes since the upgrade could not be restored.";
        string warning =
            $"The PostgreSQL {record.From} data of {record.Kept} will be deleted, so the upgrade cannot be rolled back afterward.";
        return [new(warning + pending, Cluster, confirm)];
    }

    public Checkpoint Checkpoint(UpgradeState state) => state.Record.Checkpoint(Cluster);

    public Task<UpgradeState> RefreshAsync(UpgradeState state, Step? finished, CancellationToken cancel)
    {
        if (finished?.Kind != "backup")
            return Task.FromResult(state);
        UpgradeRecord record = state.Record with
        {
            Stage = UpgradeStage.Finishing,
            Pending = [.. state.Record.Pending.Except(["backups"])],
        };
        return Task.FromResult(state with { Record = record });
    }

    private static async Task RequireAsync(Step backup, string kept, CancellationToken cancel)
    {
        try
        {
            await backup.Run(cancel);
        }
        catch (DeployException e)
        {
            throw new DeployException(
                e.ExitCode,
                $"{e.Message} The old data of {kept} was not deleted.",
                "Repair the repository, then run 'deploy --finish' again. To delete the old data without a backup of the new version, run "
                    + "'deploy --finish --unchecked'."
            );
        }
    }

    /// <summary>The kept member deletes its old data when it starts.</summary>
    private async Task<bool> IsStoppedAsync(string kept, CancellationToken cancel) =>
        (await context.Swarm.ServicesAsync(Cluster, cancel)).Any(s =>
            s.Spec is { Mode.Replicated.Replicas: 0 } spec && spec.Name == $"{Cluster}_{kept}"
        );

    /// <summary>
    /// Without a leader, the kept member may have the only usable data, even if its host is unreachable. If the operator has removed that
    /// host from the swarm, finishing permits a restore.
    /// </summary>
    private async Task RequireLeaderAsync(UpgradeState state, CancellationToken cancel)
    {
        string kept = state.Record.Kept;
        string host = state.Deployed.Patroni.Members.Single(m => m.Name == kept).Host;
        if (!(await context.Swarm.NodesAsync(cancel)).Any(n => NodeLabels.IsHost(state.Deployed, host, n)))
            return;
        string rollback = state.Record.Stage == UpgradeStage.Serving ? ", or run 'deploy --rollback'" : "";
        string remedy =
            $"Run 'doctor' to find the cause{rollback}. If the host of {kept} is permanently lost, remove it with "
            + "'docker node rm' and run 'deploy --finish' again. Then replace the host and restore a backup.";
        if ((await context.Observer.LookAsync(cancel)).Need("The cluster state", remedy).ServingLeader is null)
            throw DeployException.Failed($"{Cluster} has no leader from which {kept} could copy the data. Nothing was changed.", remedy);
    }
}
