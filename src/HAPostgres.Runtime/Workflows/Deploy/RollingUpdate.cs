using System.Text.Json;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Rollout;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Members;

namespace HAPostgres.Runtime.Workflows.Deploy;

/// <summary>Executes the steps of <see cref="RolloutSteps"/> for a workflow, and observes what the choice of the next step needs.</summary>
/// <param name="explain">Adds the workflow's remedy to the failure of a service.</param>
internal sealed class RollingUpdate(
    CommandContext context,
    DesiredState desired,
    DeployOptions options,
    Func<ServiceFailure, DeployException> explain
)
{
    private readonly StackApplier _applier = new(context);
    private readonly MemberSettings _settings = new(context);
    private readonly MemberRemoval _removal = new(context, options.Data);
    private readonly EtcdMembership _etcd = new(context);

    /// <summary>Services that were updated. Another update would not remove a remaining difference.</summary>
    private readonly HashSet<string> _updated = [];

    private TaskWatch _tasks = null!;
    private ReadinessWatch _readiness = null!;
    private ClusterState _planned = null!;
    private ClusterState _before = null!;
    private RolloutState _state = new();
    private RolloutStep? _last;
    private bool _etcdSeen;
    private bool _ready;

    /// <summary>Whether there is a leader, so that members are updated one at a time; null until it has been read.</summary>
    private bool? _leads;

    /// <summary>Whether the members have been read since the last step.</summary>
    private bool _membersSeen;

    private ClusterTopology Topology => context.Topology;

    private RolloutStep? Next => RolloutSteps.Next(Topology, desired, _state);

    private MemberUpdate Members => new(context, _applier, _readiness);

    /// <summary>The remaining steps. They are keyed by position, because a member can restart twice.</summary>
    public IEnumerable<Step> Plan(RolloutState state) =>
        RolloutSteps.Of(Topology, desired, state).Select((step, index) => ToStep(step, $"rollout {state.Taken + index}"));

    /// <summary>Creates the networks and configs that the services need. Their secrets must exist.</summary>
    public async Task PrepareAsync(CancellationToken cancel)
    {
        _tasks = await TaskWatch.BeginAsync(context, desired, cancel);
        _readiness = new(context, desired, _tasks);
        await _applier.PrepareAsync(desired, await new StateReader(context).StackAsync(cancel), cancel);
    }

    /// <summary>Updates a service outside the usual order.</summary>
    public Task UpdateAsync(ServiceSpec service, CancellationToken cancel) =>
        ExplainAsync(() => _applier.UpdateAsync(service, _readiness, cancel), cancel);

    /// <summary>Returns the state for the first step. Call <see cref="PrepareAsync"/> first.</summary>
    public async Task<RolloutState> StartAsync(ClusterState before, CancellationToken cancel)
    {
        (_planned, _before, _state) = (before, before, RolloutState.Of(Topology, desired, before));
        // The plan may have been confirmed minutes after it was made.
        if (options.RemoveMembers && _state.Members?.Leader is not null)
            _state = _state with { Members = await ClusterObserver.SeeAsync(context, cancel) };
        bool hasEtcd = MemberServices.Of(Topology, before.Services).Any(static m => m.Kind == MemberKind.Etcd);
        if (hasEtcd && Next is not null && !before.EtcdSteps.IsSeen(out _, out _))
            _state = _state with { EtcdSteps = await _etcd.ReplanAsync(null, options.RemoveMembers, cancel) };
        return await RefreshAsync(cancel);
    }

    /// <summary>Returns the state for the next step. After the last change of a service, it waits until the cluster is ready.</summary>
    public async Task<RolloutState> RefreshAsync(CancellationToken cancel)
    {
        await ExplainAsync(ObserveAsync, cancel);
        return _state;

        async Task ObserveAsync()
        {
            bool listed = false;
            // Each observation may change the next step, which may need another observation.
            do
            {
                _state = _state.With(Topology, desired, await StateReader.ServicesAsync(context, cancel), _updated);
                if (!listed && (_last?.OfEtcd is not null || Next is { OfEtcd: not null, Phase: not RolloutPhase.Serving }))
                    (_state, listed) = (
                        _state with
                        {
                            EtcdSteps = await _etcd.ReplanAsync(_last?.OfEtcd, options.RemoveMembers, cancel),
                        },
                        true
                    );
            } while (await LookAtEtcdAsync(Next, cancel) || await LookAtMembersAsync(Next, cancel) || await WaitUntilReadyAsync(cancel));
        }
    }

    /// <summary>Waits for the restarts that new logical slots cause. Call it last, because a slot needs its database.</summary>
    public async Task WaitForSlotsAsync(CancellationToken cancel)
    {
        if (!LogicalSlotCopies.AreExpected(Topology))
            return;
        await context.Report.StepAsync("slots", "Waiting for the logical slots", () => LogicalSlotCopies.WaitAsync(context, cancel));
        await ExplainAsync(() => _readiness.WaitAsync(cancel), cancel);
    }

    /// <summary>Removes the configs and networks that no service and no rollback needs.</summary>
    public async Task RemoveUnusedAsync(CancellationToken cancel) =>
        await _applier.RemoveUnusedAsync(Planner.Unused(Topology, desired, await new StateReader(context).StackAsync(cancel)), cancel);

    private Step ToStep(RolloutStep step, string key)
    {
        string kind = JsonNamingPolicy.KebabCaseLower.ConvertName($"{step.Kind}");
        return new(kind, step.Subject, step.Title, step.Effect, RunAsync)
        {
            Key = key,
            Reason = step.Reason,
            SpanName = step.SpanName,
            MayRequire = step.MayRequire,
        };

        async Task RunAsync(CancellationToken cancel)
        {
            (_last, _membersSeen) = (step, false);
            await ExplainAsync(() => TakeAsync(step, cancel), cancel);
            _state = _state.After(Topology, step) with { Taken = _state.Taken + 1 };
            if (step is { Kind: RolloutStepKind.HandOver, Phase: not RolloutPhase.Members })
                _state = _state with { Members = await ClusterObserver.SeeAsync(context, cancel) };
        }
    }

    private async Task ExplainAsync(Func<Task> work, CancellationToken cancel)
    {
        try
        {
            await work();
        }
        catch (ServiceFailure failure)
        {
            if (failure.Service is { } service)
                await _tasks.ShowLogAsync(service, cancel);
            throw explain(failure);
        }
    }

    /// <summary>Waits once all services are up to date, then reads what only a running cluster can report.</summary>
    /// <returns>Whether it waited.</returns>
    private async Task<bool> WaitUntilReadyAsync(CancellationToken cancel)
    {
        if (_ready || Next is { Phase: not RolloutPhase.Serving })
            return false;
        await context.Report.StepAsync("wait", "Waiting for the cluster to be ready", () => _readiness.WaitAsync(cancel));
        if (Topology.Etcd.HostPort is not null && (_last ?? Next) is not null)
            _state = _state with { EtcdSteps = await _etcd.PlanAsync(remove: false, cancel) };
        if (_state.Dynamic is null)
            _state = _state with { Dynamic = await DynamicConfiguration.ReadAsync(context, cancel) };
        if (!_before.KeepsObjects && _state.Objects.Length == 0)
        {
            (string summary, Effect effect) = await ObjectUpdate.PendingAsync(context, _before.FormerTopologies, cancel);
            _state = _state with { Objects = summary, EffectOfObjects = effect };
        }
        return _ready = true;
    }

    /// <summary>Etcd's members, before the first is updated; later their update ends with a look.</summary>
    /// <returns>Whether they were looked at.</returns>
    private async Task<bool> LookAtEtcdAsync(RolloutStep? next, CancellationToken cancel)
    {
        if (_etcdSeen || next is not { Kind: RolloutStepKind.Update } || KindOf(next) != ServiceKind.Etcd)
            return false;
        Dictionary<string, DueService> due = DueOf(ServiceKind.Etcd);
        if (due.Values.Any(d => d.Restarts && ChangesImage(_before, d.Wanted)))
            await _etcd.RefuseLossOfVotesAsync(cancel);
        // If the members that are up to date are no quorum, they may be unhealthy only because the others are down.
        HashSet<string> away = [.. due.Keys];
        bool areDown = !due.Keys.Any(m => Gate.Services([NameOf(m)]).IsOpen(Topology, _before));
        if (Topology.Etcd.Members.Count - due.Count < Topology.Etcd.Quorum && areDown)
            away.UnionWith(Topology.Etcd.Members.Select(static m => m.Name));
        _state = _state with { Etcd = await _readiness.WaitForEtcdAsync(NameOf(next.Subject), away, cancel) };
        return _etcdSeen = true;
    }

    /// <summary>Who leads, before the first step with a member of Patroni; and their health before and after each restart.</summary>
    /// <returns>Whether they were looked at.</returns>
    private async Task<bool> LookAtMembersAsync(RolloutStep? next, CancellationToken cancel)
    {
        bool ofMembers = next is { Phase: RolloutPhase.Members };
        if (_leads is null)
        {
            if (!ofMembers)
                return false;
            await AskWhoLeadsAsync(cancel);
            return _leads is not null || Next != next;
        }
        if (
            _leads == false
            || _membersSeen
            || (_last?.Phase != RolloutPhase.Members && !(ofMembers && next!.Effect >= Effect.RestartOfReplica))
        )
            return false;
        string? after = _last is { Effect: >= Effect.RestartOfReplica } ? $"the step '{_last.Title}'" : null;
        var due = DueOf(ServiceKind.Patroni).Where(d => d.Value.Restarts || _before.Service(NameOf(d.Key)).Desired == 0);
        _state = _state with { Members = await _readiness.WaitForMembersAsync(after, due.Select(static d => d.Key).ToHashSet(), cancel) };
        return _membersSeen = true;
    }

    /// <exception cref="DeployException">It is not known whether somebody leads, or in which order members have to restart.</exception>
    private async Task AskWhoLeadsAsync(CancellationToken cancel)
    {
        Leadership now = await Leadership.WaitAsync(context, cancel);
        if (now is not Leadership.Led)
            _state = _state with { Members = now is Leadership.Leaderless ? new ClusterView([], false) : null };
        else if (_before.UnseenForOrder.Count == 0)
            _state = _state with { Members = await ClusterObserver.SeeAsync(context, cancel) };
        else
        {
            _before = await ReadAgainAsync(cancel) with { KeepsObjects = _before.KeepsObjects, IsRollback = _before.IsRollback };
            _state = RolloutState.Of(Topology, desired, _before) with { Taken = _state.Taken };
        }
        _state = _state with { PortsFailed = context.Observer.PortsFailed };
        // The proxies come first where they may be what hides the members, and then this is asked again.
        if (Next is { } next && KindOf(next) == ServiceKind.Proxy)
            return;
        if (now is Leadership.NotSeen notSeen)
            throw await Leadership.NotSeenAsync(context, notSeen, "No member was changed", cancel);
        if (now is Leadership.Leaderless none)
            context.Report.Warn("members", $"no Patroni leader found ({none.Evidence}), updating all members concurrently");
        _leads = now is Leadership.Led;
    }

    private async Task<ClusterState> ReadAgainAsync(CancellationToken cancel)
    {
        ClusterState now = await new StateReader(context).ForPlanAsync(cancel);
        return now.UnseenForOrder.Count == 0
            ? now
            : throw DeployException.Failed(
                "No member was changed, because the restart order could not be determined: " + $"{string.Join("; ", now.UnseenForOrder)}.",
                "Fix the cause, then run 'deploy' again to resume."
            );
    }

    private Task TakeAsync(RolloutStep step, CancellationToken cancel) =>
        step.Kind switch
        {
            RolloutStepKind.Etcd => _etcd.TakeAsync(step.OfEtcd!, (member, exists) => PlaceAsync(member, exists, cancel), cancel),
            RolloutStepKind.Create => PlaceAsync(step.Subject, isThere: false, cancel),
            RolloutStepKind.Update => UpdateAsync(step, _state.Due[step.Subject], cancel),
            RolloutStepKind.Configure when step.Phase == RolloutPhase.Members => _settings.DeployAsync(step.Dynamic!, cancel),
            RolloutStepKind.Configure => DynamicConfiguration.ApplyAsync(context, step.Dynamic!, cancel),
            RolloutStepKind.ResetAltered => _settings.ResetAlteredAsync(step.Subject, _state.Altered[step.Subject], cancel),
            RolloutStepKind.RestartPostgres => Members.RestartAsync(_state.Members!, step.Subject, null, cancel),
            RolloutStepKind.HandOver when step.Phase == RolloutPhase.Members => Members.HandOverAsync(step.Subject, cancel),
            RolloutStepKind.HandOver => _removal.LeadByStayingMemberAsync(cancel),
            RolloutStepKind.Objects => ObjectUpdate.RunAsync(context, _planned, options.Data.Typed, deferred: null, cancel),
            RolloutStepKind.Remove => context.Swarm.Api.Swarm.RemoveServiceAsync(NameOf(step.Subject), cancel),
            RolloutStepKind.Leave when options.RemoveMembers => _removal.RemoveAsync(step.Subject, cancel),
            _ => throw DeployException.Failed(
                $"{step.Subject} is not in the manifest. It was not removed, because --remove-members was not specified.",
                "Run 'plan' to see the remaining changes."
            ),
        };

    private async Task UpdateAsync(RolloutStep step, DueService due, CancellationToken cancel)
    {
        ServiceKind kind = KindOf(step);
        // Without a quorum, an etcd member cannot become healthy before the others have been updated too.
        bool together =
            kind == ServiceKind.Etcd
            && DueOf(kind).Count > 1
            && _state.Etcd.Count > 0
            && !Gate.EtcdMembers(least: 1).IsOpen(Topology, new ClusterState { Etcd = Observation.Seen(_state.Etcd) })
            // If Patroni can read etcd, the probe has failed, not the quorum.
            && !_before.Members.IsSeen(out _, out _);
        // Without a leader, the members restart together.
        if (kind == ServiceKind.Patroni && due.Restarts && _leads == true)
            await Members.RestartAsync(_state.Members!, step.Subject, due.Wanted, cancel);
        else
            await _applier.UpdateAsync(due.Wanted, due.Restarts && kind != ServiceKind.Patroni && !together ? _readiness : null, cancel);
        _updated.Add(step.Subject);
        if (kind == ServiceKind.Etcd && !together)
        {
            HashSet<string> others = [.. DueOf(ServiceKind.Etcd).Keys.Where(m => m != step.Subject)];
            _state = _state with { Etcd = await _readiness.WaitForEtcdAsync(NameOf(step.Subject), others, cancel) };
        }
    }

    /// <summary>Creates or updates a service without waiting for its tasks.</summary>
    private Task PlaceAsync(string member, bool isThere, CancellationToken cancel)
    {
        ServiceSpec wanted = desired.Services.Single(s => s.Name == NameOf(member));
        return isThere ? _applier.UpdateAsync(wanted, wait: null, cancel) : _applier.CreateAsync(wanted, cancel);
    }

    private Dictionary<string, DueService> DueOf(ServiceKind kind) => RolloutSteps.DueOf(Topology, _state, kind).ToDictionary();

    private string NameOf(string subject) => $"{Topology.Name}_{subject}";

    private ServiceKind KindOf(RolloutStep step) => ServiceKinds.Of(Topology, NameOf(step.Subject));

    private static bool ChangesImage(ClusterState before, ServiceSpec wanted) =>
        before.Specs.FirstOrDefault(s => s.Name == wanted.Name) is { } service && Image(service) != Image(wanted);

    // Without the digest, which a registry adds.
    private static string? Image(ServiceSpec service) => service.TaskTemplate?.ContainerSpec?.Image?.Split('@')[0];
}
