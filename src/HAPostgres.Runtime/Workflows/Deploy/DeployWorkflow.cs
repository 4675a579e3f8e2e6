using System.Text.Json;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Rollout;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Setup;

namespace HAPostgres.Runtime.Workflows.Deploy;

/// <summary>Applies the manifest, or returns to the previous deployment, with a rolling update.</summary>
internal sealed class DeployWorkflow(CommandContext command, DeployOptions options) : IWorkflow<Deployment>, IDisposable
{
    private readonly DeploymentHistory _history = new(command);
    private CommandContext? _rollback;
    private DeploymentRecord? _record;
    private Plan? _shown;
    private bool _started;
    private bool _hasReadAgain;

    /// <summary>Whether this run, or the one that it resumes, has changed more than the images on the hosts.</summary>
    private bool _changed;

    public OperationKind Kind => OperationKind.Deploy;

    /// <summary>A rollback uses the ports, timings and members of its target instead of the compiled ones.</summary>
    private CommandContext Context => _rollback ?? command;

    private string Cluster => command.Topology.Name;

    /// <summary>A rolling update would stop a second member. The drained host may be replaced or removed.</summary>
    /// <returns>The drain that prevents a deployment; null if there is none.</returns>
    public static async Task<UnfinishedOperation?> BlockingDrainAsync(CommandContext context, CancellationToken cancel) =>
        await UnfinishedOperation.FindAsync(context, OperationKind.Drain, cancel) is { } drain
        && NodeLabels.IsOutOfService(context.Topology, drain.Data.GetString()!, await context.Swarm.NodesAsync(cancel))
            ? drain
            : null;

    public async Task<Deployment> ObserveAsync(UnfinishedOperation? unfinished, CancellationToken cancel)
    {
        // Fails early if this machine lacks the credentials to read the cluster.
        _ = command.Observer;
        if (await BlockingDrainAsync(command, cancel) is { } drain)
            throw drain.Rejection("deploy");
        _changed = unfinished is not null;
        DesiredState desired = options.Rollback
            ? await RollbackTargetAsync(unfinished, cancel)
            : DesiredState.Of(command.Topology, command.Swarm.SwarmId);
        SetupPlan? setup = options.Rollback ? null : await EditSetup.PlanAsync(Context, cancel);
        await Context.Report.StepAsync("check", "Checking prerequisites", () => Preconditions.CheckAsync(Context, setup, cancel));
        Leadership? leadership = await LeadershipAsync(Context, cancel);
        Deployment state = await Context.Report.StepAsync("plan", "Comparing the cluster with the desired state", () =>
            Deployment.ReadAsync(Context, desired, options, setup, cancel)
        );
        // The members may have been starting when the guard checked this.
        if (state.Before.Members.IsSeen(out ClusterView? view, out _) && view.Paused && !Context.Topology.IsDevelopment)
            throw DeployException.Failed(
                $"{Cluster} is in maintenance mode. No service was changed.",
                "Run 'resume', then 'deploy' again."
            );
        PlanText.Write(Context.Report, state.Plan, _shown);
        if (_shown?.Changes.Count != state.Plan.Changes.Count)
            Context.Report.Line("plan", PlanText.Summary(state.Plan));
        _shown = state.Plan;
        if (state.Plan.Blockers.Where(b => !options.Permits(b)).Select(static b => b.Text).ToList() is { Count: > 0 } blockers)
            throw DeployException.Failed(string.Join(Environment.NewLine, blockers), "Nothing was changed.");
        // In failsafe mode, a leader outlives etcd. The members are read again after etcd has been repaired.
        if (
            leadership is Leadership.Led
            && !state.Before.IsEtcdDown(Context.Topology)
            && !AwaitsEtcdMember(state.Before)
            && state.Before is { IsAsked: true, UnseenForOrder: { Count: > 0 } unseen }
        )
        {
            // etcd names a failed leader until its lock expires, which can happen while the state is read.
            if (!_hasReadAgain && await Leadership.WaitAsync(Context, cancel) is Leadership.Led current && current != leadership)
            {
                _hasReadAgain = true;
                return await ObserveAsync(unfinished, cancel);
            }
            throw DeployException.Failed(
                $"Part of the cluster state could not be read: {string.Join("; ", unseen)}. Nothing was changed.",
                "Run 'status' and 'doctor' to find the cause. Then run 'deploy' again."
            );
        }
        return state with { Drop = options.Drop ? await ObjectRemoval.FindAsync(Context, cancel) : null };
    }

    public IEnumerable<Step> Plan(Deployment state) => state.Steps;

    public IEnumerable<Confirmation> Confirmations(Deployment state)
    {
        if (state.Plan.Blockers.Any(static b => b.Flag == Blocker.Unchecked))
            yield return Typed(
                "The deployed cluster could not be fully compared with the manifest. Unchecked changes to members, data "
                    + "directories, versions or extensions can cause data loss.",
                Cluster
            );
        foreach (DeployedMember member in MemberServices.Of(Context.Topology, state.Before.Services))
        {
            if (options is { RemoveMembers: true, Data.Wanted: true } && state.Rollout.Extra.ContainsKey(member.Name))
                yield return Typed(
                    $"The data of {member.Name} on {member.Host} ({member.Data}) will be deleted permanently. To keep it, omit "
                        + "--delete-data.",
                    member.Name
                );
        }
        foreach ((string warning, string name) in state.Drop?.Warnings ?? [])
            yield return Typed(warning, name) with
            {
                Key = $"drop {name}",
            };
        foreach (string database in ObjectChanges.LostDatabases(Context.Topology, state.Before))
            yield return Typed(ObjectChanges.LossWarning(database), database);
        if (!state.Plan.IsEmpty && state.Before.Specs.Count > 0)
            yield return new(options.Rollback ? "Roll back to the previous deployment?" : "Apply these changes?");

        Confirmation Typed(string warning, string name) => new(warning, name, options.Data.Typed.FirstOrDefault(t => t.Trim() == name));
    }

    public Checkpoint Checkpoint(Deployment state)
    {
        if (command.Topology.IsDevelopment)
            return Workflows.Checkpoint.Of($"a deployment of {Cluster}", "dev up");
        string flags =
            (options.RemoveMembers ? " --remove-members" : "")
            + (options.Data.Wanted ? " --delete-data" : "")
            + (options.Drop ? " --drop" : "");
        string revert = _record is { Done: false, Number: > 1 } ? ", or 'deploy --rollback' to revert it" : "";
        return options.Rollback
            ? Workflows.Checkpoint.Of($"a rollback of {Cluster}", "deploy --rollback", data: _record?.Number)
            : Workflows.Checkpoint.Of($"a deployment of {Cluster}", $"deploy{flags}", $"to finish it{revert}");
    }

    public async Task<Deployment> RefreshAsync(Deployment state, Step? finished, CancellationToken cancel)
    {
        state = state with { Preparation = [.. state.Preparation.Where(s => s != finished)] };
        _changed |= finished is { Kind: not "pull" } || state.Preparation is [] or [{ Kind: "record" }];
        if (state.Preparation.Count > 0 || finished?.Kind == "complete")
            return state;
        if (!_started)
        {
            (_started, _record) = (true, (await _history.ListAsync(cancel))[^1]);
            // Nothing is missing in a cluster without changes, so this only reads.
            if (state.Completion is null)
                await state.Update.PrepareAsync(cancel);
            state = state with { Rollout = await state.Update.StartAsync(state.Before, cancel) };
        }
        else if (finished?.Kind == "drop")
            state = state with { Drop = null };
        else
            state = state with { Rollout = await state.Update.RefreshAsync(cancel) };
        if (state.Steps.All(s => s == state.Completion))
            await CheckResultAsync(state.Update, cancel);
        return state;
    }

    public Task<bool> UndoAsync(Deployment state) => Task.FromResult(!_changed);

    public void Dispose() => _rollback?.Dispose();

    /// <summary>Members with empty volumes run, but form no quorum until the deployment has started all others.</summary>
    private bool AwaitsEtcdMember(ClusterState state) =>
        state.Etcd.Known is { } members
        && !Gate.EtcdMembers(least: 1).IsOpen(Context.Topology, state)
        && members.Any(m => state.Service($"{Cluster}_{m.Name}").Desired == 0);

    private async Task CheckResultAsync(RollingUpdate update, CancellationToken cancel)
    {
        await update.WaitForSlotsAsync(cancel);
        var certificates = await Observation.OfAsync(
            () => CertificateProbe.ReadAsync(Context, cancel, record: !Context.Options.DryRun),
            cancel
        );
        if (certificates.IsSeen(out var all, out string? reason))
            CertificateProbe.Warn(Context.Report, Context.Topology, all);
        else
            Context.Report.Warn("certificates", $"could not check certificate expiration: {reason}");
    }

    private async Task<DesiredState> RollbackTargetAsync(UnfinishedOperation? unfinished, CancellationToken cancel)
    {
        IReadOnlyList<DeploymentRecord> all = await _history.ListAsync(cancel);
        // A rollback that was interrupted during its cleanup must not be rolled back in turn.
        _record = all is [.., var last] && unfinished?.Data.Deserialize<int?>() == last.Number ? last : null;
        DesiredState target = _record?.State ?? RollbackTarget.Require(Cluster, all);
        _rollback = command.With(DeployedTopologies.Of(target, command.Topology, await command.Swarm.Api.Configs.ListConfigsAsync(cancel)));
        return target;
    }

    /// <summary>Members that cannot be read may be serving clients, so the deployment is refused.</summary>
    /// <returns>Null if no member has been deployed.</returns>
    private static async Task<Leadership?> LeadershipAsync(CommandContext context, CancellationToken cancel)
    {
        if (
            (await context.Swarm.ServicesAsync(context.Topology.Name, cancel)).All(s =>
                ServiceKinds.Of(context.Topology, s.Spec!.Name!) != ServiceKind.Patroni
            )
        )
            return null;
        Leadership leadership = await context.Report.StepAsync("leader", "Finding the leader", () => Leadership.WaitAsync(context, cancel));
        return leadership is Leadership.NotSeen notSeen
            ? throw await Leadership.NotSeenAsync(context, notSeen, "Nothing was changed", cancel)
            : leadership;
    }
}
