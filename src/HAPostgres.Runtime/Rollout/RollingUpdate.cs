using System.Globalization;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Rollout;

/// <summary>
/// Takes the steps that <see cref="RolloutSteps"/> names, and looks at the swarm and the cluster before each: a run that was cut short is
/// simply repeated.
/// </summary>
internal sealed class RollingUpdate(
    CommandContext context,
    DesiredState desired,
    StackApplier applier,
    ReadinessWatch readiness,
    MemberRemoval removal,
    DeployOptions options
)
{
    private readonly MemberUpdate _members = new(context, applier, readiness);
    private readonly MemberSettings _settings = new(context);
    private readonly List<RolloutStep> _taken = [];

    /// <summary>Services that were updated: another update would not end what still differs then.</summary>
    private readonly HashSet<string> _updated = [];

    private RolloutState _state = new();
    private int _planned;
    private bool _etcdSeen;

    /// <summary>Whether there is a leader, so that members are updated one by one; null until it was asked for.</summary>
    private bool? _leads;

    /// <summary>Whether the members are as they were when they were looked at.</summary>
    private bool _membersSeen;

    /// <summary>The last step with members, after which they have to be healthy again; null where there was none.</summary>
    private RolloutStep? _ofMembers;

    private ClusterTopology Topology => context.Topology;

    public RolloutStep? Next => RolloutSteps.Next(Topology, desired, _state);

    private EtcdMembership Etcd =>
        new(context) { Taking = step => Begin(new RolloutStep(RolloutStepKind.Etcd, step.Member, "", Effect.Nothing) { OfEtcd = step }) };

    /// <summary>What was done, in this order.</summary>
    public IReadOnlyList<RolloutStep> Taken => _taken;

    /// <summary>All steps but those that need a cluster that serves.</summary>
    public async Task RunAsync(PlanBasis before, CancellationToken cancel)
    {
        await applier.PrepareAsync(desired, before, cancel);
        _state = RolloutState.Of(Topology, desired, before);
        _planned = RolloutSteps.Of(Topology, desired, _state).Count;
        // The plan may have been confirmed minutes after it was made.
        if (options.RemoveMembers && _state.Members?.Leader is not null)
            _state = _state with { Members = await ClusterObserver.SeeAsync(context, cancel) };
        if (!before.State.EtcdSteps.IsSeen(out _, out _))
        {
            await Etcd.GrowAsync(PlaceAsync, options.RemoveMembers, cancel);
            // A member's service goes only after etcd's list has let it go.
            if (_state.Extra.Values.Contains(MemberKind.Etcd))
                _state = _state with { EtcdSteps = await Etcd.PlanAsync(remove: true, cancel) };
        }
        while (true)
        {
            _state = _state.With(Topology, desired, await PlanBasisReader.ServicesAsync(context, cancel), _updated);
            RolloutStep? step = Next;
            // What is seen may call for another one.
            if (await LookAtEtcdAsync(step, before, cancel) || await LookAtMembersAsync(step, before, cancel))
                continue;
            if (step is null or { Phase: RolloutPhase.Serving })
                return;
            if (await TakeAsync(step, cancel))
                _state = _state.After(Topology, step);
            _membersSeen = false;
            _ofMembers = step.Phase == RolloutPhase.Members ? step : null;
        }

        Task PlaceAsync(string member, bool isThere) => this.PlaceAsync(member, isThere, cancel);
    }

    /// <summary>What needs a cluster that serves.</summary>
    /// <param name="before">What the cluster was before the first step.</param>
    public async Task FinishAsync(PlanBasis before, CancellationToken cancel)
    {
        if (_planned > 0 && Topology.Etcd.HostPort is not null)
            await context.Report.StepAsync("etcd", () => Etcd.AddHostUrlsAsync(cancel));
        _state = _state with { EtcdSteps = [] };
        // Where nobody led, nobody could take it over, or tell what it is.
        if (_state.HasMembers && (_state.Dynamic is null || Next is { Kind: RolloutStepKind.Configure }))
            await context.Report.StepAsync("dynamic configuration", () => ConfigureAsync(cancel));
        if (!before.KeepsObjects)
            await context.Report.StepAsync(
                DeclaredObjects.Name,
                () =>
                    ObjectUpdate.RunAsync(
                        context,
                        before.DeployedTopologies,
                        what => Begin(new RolloutStep(RolloutStepKind.Objects, DeclaredObjects.Name, what, Effect.Nothing)),
                        cancel
                    )
            );
        _state = _state with { Objects = "" };
    }

    /// <summary>Counts a step, and says that it begins.</summary>
    public void Begin(RolloutStep step)
    {
        _taken.Add(step);
        string within = context.Options.WithinStep is { } outer ? string.Create(CultureInfo.InvariantCulture, $"{outer}.") : "";
        string number = string.Create(
            CultureInfo.InvariantCulture,
            $"step {within}{_taken.Count} of {within}{Math.Max(_planned, _taken.Count)}"
        );
        context
            .Report.BeginNumbered(number, step.Brief, step.SpanName)
            ?.SetTag("hapostgres.member", step.Subject)
            .SetTag("hapostgres.reason", step.Reason.Length > 0 ? step.Reason : null);
        if (step.Brief != $"{step}")
            context.Report.Detail("details", $"{step}");
    }

    /// <summary>Etcd's members, before the first is updated; later their update ends with a look.</summary>
    /// <returns>Whether they were looked at.</returns>
    private async Task<bool> LookAtEtcdAsync(RolloutStep? next, PlanBasis before, CancellationToken cancel)
    {
        if (_etcdSeen || next is not { Kind: RolloutStepKind.Update } || KindOf(next) != ServiceKind.Etcd)
            return false;
        Dictionary<string, DueService> due = DueOf(ServiceKind.Etcd);
        if (due.Values.Any(d => d.Restarts && ChangesImage(before, d.Wanted)))
            await Etcd.RefuseLossOfVotesAsync(cancel);
        _state = _state with { Etcd = await readiness.WaitForEtcdAsync(NameOf(next.Subject), due.Keys.ToHashSet(), cancel) };
        return _etcdSeen = true;
    }

    /// <summary>Who leads, before the first step with a member of Patroni; and their health before and after each restart.</summary>
    /// <returns>Whether they were looked at.</returns>
    private async Task<bool> LookAtMembersAsync(RolloutStep? next, PlanBasis before, CancellationToken cancel)
    {
        bool ofMembers = next is { Phase: RolloutPhase.Members };
        if (_leads is null)
        {
            if (!ofMembers)
                return false;
            await AskWhoLeadsAsync(before, cancel);
            return _leads is not null || Next != next;
        }
        if (_leads == false || _membersSeen || (_ofMembers is null && !(ofMembers && next!.Effect >= Effect.RestartOfReplica)))
            return false;
        string? after = _ofMembers is { Effect: >= Effect.RestartOfReplica } ? $"the step '{_ofMembers.Title}'" : null;
        HashSet<string> due = [.. DueOf(ServiceKind.Patroni).Where(static d => d.Value.Restarts).Select(static d => d.Key)];
        _state = _state with { Members = await readiness.WaitForMembersAsync(after, due, cancel) };
        return _membersSeen = true;
    }

    /// <exception cref="DeployException">It is not known whether somebody leads, or in which order members have to restart.</exception>
    private async Task AskWhoLeadsAsync(PlanBasis before, CancellationToken cancel)
    {
        Leadership now = await Leadership.WaitAsync(context, cancel);
        if (now is not Leadership.Led)
            _state = _state with { Members = now is Leadership.Leaderless ? new ClusterView([], false) : null };
        else if (before.State.UnseenForOrder.Count == 0)
            _state = _state with { Members = await ClusterObserver.SeeAsync(context, cancel) };
        else
            _state = RolloutState.Of(
                Topology,
                desired,
                await ReadAgainAsync(cancel) with
                {
                    Renewals = before.Renewals,
                    KeepsObjects = before.KeepsObjects,
                }
            );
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

    private async Task<PlanBasis> ReadAgainAsync(CancellationToken cancel)
    {
        PlanBasis now = await new PlanBasisReader(context).ReadAsync(cancel);
        return now.State.UnseenForOrder.Count == 0
            ? now
            : throw new DeployException(
                ExitCode.Failed,
                "No member was changed, because the restart order could not be determined: "
                    + $"{string.Join("; ", now.State.UnseenForOrder)}.",
                "Fix the cause, then run 'deploy' again to resume."
            );
    }

    /// <returns>Whether it was taken; otherwise the cluster is another one by now.</returns>
    private async Task<bool> TakeAsync(RolloutStep step, CancellationToken cancel)
    {
        // Its own steps are told one by one.
        if (step.Kind == RolloutStepKind.Etcd)
        {
            bool leaves = step.OfEtcd!.Leaves;
            await (
                leaves
                    ? Etcd.ShrinkAsync((m, there) => PlaceAsync(m, there, cancel), cancel)
                    : Etcd.GrowAsync((m, there) => PlaceAsync(m, there, cancel), options.RemoveMembers, cancel)
            );
            _state = _state with { EtcdSteps = [.. _state.EtcdSteps.Where(s => s.Leaves != leaves || s.Kind == EtcdStepKind.AddHostUrl)] };
            return false;
        }
        Begin(step);
        switch (step.Kind)
        {
            case RolloutStepKind.Create:
                await applier.CreateAsync(desired.Services.Single(s => s.Name == NameOf(step.Subject)), cancel);
                return true;
            case RolloutStepKind.Update:
                return await UpdateAsync(step, _state.Due[step.Subject], cancel);
            case RolloutStepKind.Configure:
                await _settings.ApplyAsync(step.Dynamic!, cancel);
                return true;
            case RolloutStepKind.ResetAltered:
                await _settings.ResetAlteredAsync(step.Subject, _state.Altered[step.Subject], cancel);
                return true;
            case RolloutStepKind.RestartPostgres:
                return await RestartAsync(step, null, cancel);
            case RolloutStepKind.HandOver when step.Phase == RolloutPhase.Members:
                await _members.HandOverAsync(step.Subject, cancel);
                return true;
            case RolloutStepKind.HandOver:
                await removal.LeadByStayingMemberAsync(cancel);
                _state = _state with { Members = await ClusterObserver.SeeAsync(context, cancel) };
                return false;
            case RolloutStepKind.Leave when options.RemoveMembers:
                await removal.RemoveAsync(step.Subject, cancel);
                return true;
            case RolloutStepKind.Remove:
                await context.Swarm.Api.Swarm.RemoveServiceAsync(NameOf(step.Subject), cancel);
                context.Report.Detail("service", $"{NameOf(step.Subject)} removed: it is not in the manifest");
                return true;
            default:
                throw new DeployException(
                    ExitCode.Failed,
                    $"{step.Subject} is not in the manifest. It was not removed, because --remove-members was not specified.",
                    "Run 'plan' to see the remaining changes."
                );
        }
    }

    private async Task<bool> UpdateAsync(RolloutStep step, DueService due, CancellationToken cancel)
    {
        ServiceKind kind = KindOf(step);
        if (kind == ServiceKind.Patroni && due.Restarts && _leads == true)
            return await RestartAsync(step, due.Wanted, cancel);
        // Members that nobody leads start together.
        await applier.UpdateAsync(due.Wanted, due.Restarts && kind != ServiceKind.Patroni ? readiness : null, cancel);
        _updated.Add(step.Subject);
        if (kind == ServiceKind.Etcd)
        {
            HashSet<string> others = [.. DueOf(ServiceKind.Etcd).Keys.Where(m => m != step.Subject)];
            _state = _state with { Etcd = await readiness.WaitForEtcdAsync(NameOf(step.Subject), others, cancel) };
        }
        return true;
    }

    private async Task<bool> RestartAsync(RolloutStep step, ServiceSpec? wanted, CancellationToken cancel)
    {
        if (await _members.RestartAsync(_state.Members!, step.Subject, wanted, cancel))
        {
            if (wanted is not null)
                _updated.Add(step.Subject);
            return true;
        }
        _taken.Remove(step);
        return false;
    }

    private async Task ConfigureAsync(CancellationToken cancel)
    {
        IReadOnlyList<string> changed = await DynamicConfiguration.ApplyAsync(context, desired.Dynamic, cancel);
        if (changed.Count > 0)
            Begin(RolloutSteps.Configuration(desired.Dynamic, changed));
        _state = _state with { Dynamic = null };
    }

    /// <summary>Gives the service of a member of etcd what the stack says.</summary>
    private Task PlaceAsync(string member, bool isThere, CancellationToken cancel)
    {
        ServiceSpec wanted = desired.Services.Single(s => s.Name == NameOf(member));
        return isThere ? applier.UpdateAsync(wanted, wait: null, cancel) : applier.CreateAsync(wanted, cancel);
    }

    private Dictionary<string, DueService> DueOf(ServiceKind kind) => RolloutSteps.DueOf(Topology, _state, kind).ToDictionary();

    private string NameOf(string subject) => $"{Topology.Name}_{subject}";

    private ServiceKind KindOf(RolloutStep step) => ServiceKinds.Of(Topology, NameOf(step.Subject));

    private static bool ChangesImage(PlanBasis before, ServiceSpec wanted) =>
        before.Services.FirstOrDefault(s => s.Name == wanted.Name) is { } service && Image(service) != Image(wanted);

    // Without the digest, which a registry adds.
    private static string? Image(ServiceSpec service) => service.TaskTemplate?.ContainerSpec?.Image?.Split('@')[0];
}
