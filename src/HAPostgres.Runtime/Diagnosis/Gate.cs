using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>
/// The condition for an operation to start or to continue, as a query over the findings. It is open if the query selects none. It is
/// closed if a part of the state that it needs was not read.
/// </summary>
internal sealed class Gate
{
    private readonly Query _query;

    private Gate(StateParts parts, Query query) => (Parts, _query) = (parts, query);

    private delegate IEnumerable<Finding> Query(ClusterTopology deployed, ClusterState state);

    /// <summary>The parts of the state that the query needs.</summary>
    public StateParts Parts { get; }

    /// <summary>A leader is running.</summary>
    public static Gate Leader { get; } = OfMembers(static rules => rules.Leader());

    /// <summary>A leader is running, and all replicas stream from it, have caught up, and are synchronous if necessary.</summary>
    public static Gate Members { get; } = MembersExcept(static _ => false);

    /// <summary>A leader is running, and its quorum includes every replica that streams. Any one replica can then be stopped.</summary>
    /// <remarks>A deployment keeps the mode "on", which has no quorum, until it has updated the members.</remarks>
    public static Gate Quorum { get; } =
        Leader.And(
            new(StateParts.Members, static (deployed, state) =>
                state.Members.Known?.Members.Any(static m => m.IsDesignated) == true ? [] : new MemberRules(deployed, state).Uncounted()
            )
        );

    /// <summary>Patroni would fail over, and no operation keeps a member stopped.</summary>
    public static Gate Failover { get; } = OfMembers(static rules => [.. rules.Maintenance(), .. rules.Replicas().Where(IsFenced)]);

    /// <summary>Every published port responds, at least inside the swarm.</summary>
    public static Gate Ports { get; } =
        new(StateParts.Ports, static (deployed, state) =>
            [
                .. ReadRules.Unread(state.Ports.Unseen("the published ports")),
                .. new PortRules(deployed, state).Find().Where(static f => f.Severity == Severity.Problem),
            ]
        );

    /// <summary>Every service of the stack runs all its tasks.</summary>
    public static Gate Tasks { get; } = OfTasks(static _ => true);

    /// <summary>As <see cref="Members"/>. A member that an unfinished operation keeps stopped is always excepted.</summary>
    public static Gate MembersExcept(Func<string, bool> mayBeAway) =>
        Leader.And(
            OfMembers(rules => [.. rules.Replicas().Where(f => !mayBeAway(f.Where) && !IsFenced(f)), .. rules.Synchronous(awaited: true)])
        );

    /// <summary>As <see cref="Members"/>, but only for the members whose PostgreSQL server was running in an earlier view.</summary>
    public static Gate MembersRunningIn(ClusterView before) =>
        MembersExcept(name => !before.Members.Any(m => m.Name == name && m.IsRunning));

    /// <summary>The member is the running leader, or it streams.</summary>
    public static Gate Serving(string member) =>
        OfMembers(rules =>
            rules.Leader().Concat(rules.Replicas(member)).Where(f => f.Where == member && f.Id is not ("lag" or "timeline"))
        );

    /// <summary>The replica streams on the leader's timeline, and has received nearly all WAL. A switchover waits for its replay.</summary>
    public static Gate Candidate(string replica) =>
        OfMembers(rules => rules.Replicas(replica).Where(f => f.Where == replica), ignoresReplay: true);

    /// <summary>etcd accepts writes, and its members are healthy.</summary>
    public static Gate EtcdExcept(Func<string, bool> mayBeAway) =>
        OfEtcd(rules => [.. rules.Alarm(), .. rules.Unhealthy().Where(f => !mayBeAway(f.Where))]);

    /// <summary>At least this many etcd members are healthy.</summary>
    public static Gate EtcdMembers(int least) => OfEtcd(rules => rules.Unhealthy(least));

    /// <summary>These services exist, and run at least one task and all their tasks.</summary>
    public static Gate Services(IEnumerable<string> names) =>
        new(StateParts.Swarm, (deployed, state) =>
            names.Where(name => !state.Service(name).Converged).Select(new ServiceRules(deployed, state).Missing)
        );

    /// <summary>As <see cref="Tasks"/>, for these members. A member that is scaled to zero has all its tasks.</summary>
    public static Gate TasksOf(params DeployedMember[] members) => OfTasks(name => members.Any(m => m.Service.Spec!.Name == name));

    /// <summary>These nodes are up, and accept tasks.</summary>
    public static Gate Nodes(IEnumerable<string> ids) =>
        new(StateParts.Swarm, (deployed, state) =>
            state.Nodes.IntersectBy(ids, static n => n.Id).Select(new NodeRules(deployed, state).Of).OfType<Finding>()
        );

    /// <summary>The obstacles of this gate precede those of the next one.</summary>
    public Gate And(Gate next) =>
        new(Parts | next.Parts, (deployed, state) => _query(deployed, state).Concat(next._query(deployed, state)));

    /// <summary>Also open in maintenance mode, in which Patroni elects no leader and starts no server.</summary>
    public Gate OrMaintenance() =>
        new(Parts | StateParts.Members, (deployed, state) =>
            new MemberRules(deployed, state).Maintenance().Any() ? [] : _query(deployed, state)
        );

    /// <param name="manifest">Used only if the state has no single deployed topology, as during a deployment.</param>
    /// <returns>The first finding that closes the gate; null if it is open.</returns>
    public Finding? Obstacle(ClusterTopology manifest, ClusterState state) => _query(state.Running(manifest), state).FirstOrDefault();

    public Finding? Obstacle(ClusterTopology topology, ClusterView view) =>
        Obstacle(topology, new ClusterState { Members = Observation.Seen(view) });

    public bool IsOpen(ClusterTopology manifest, ClusterState state) => Obstacle(manifest, state) is null;

    public bool IsOpen(ClusterTopology topology, ClusterView view) => Obstacle(topology, view) is null;

    private static bool IsFenced(Finding finding) => finding.Id == "member-fenced";

    private static Gate OfMembers(Func<MemberRules, IEnumerable<Finding>> select, bool ignoresReplay = false) =>
        new(StateParts.Members, (deployed, state) =>
            ReadRules.Unread(state.Members.Unseen("Patroni members")).Concat(select(new(deployed, state) { IgnoresReplay = ignoresReplay }))
        );

    private static Gate OfTasks(Func<string, bool> selected) =>
        new(StateParts.Swarm, (deployed, state) =>
            state.Incomplete.Select(static s => s.Spec!.Name!).Where(selected).Select(new ServiceRules(deployed, state).Missing)
        );

    private static Gate OfEtcd(Func<EtcdRules, IEnumerable<Finding>> select) =>
        new(StateParts.Etcd, (deployed, state) => ReadRules.Unread(state.Etcd.Unseen("etcd")).Concat(select(new(deployed, state))));
}
