using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using static HAPostgres.Runtime.Diagnosis.Finding;
using static HAPostgres.Runtime.Invocation;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>One member must lead, and all others must stream from it.</summary>
internal sealed class MemberRules(ClusterTopology manifest, ClusterState state) : Rules(manifest, state)
{
    public const string Fenced = "Do not start the member manually. Run 'status' to see how to complete the unfinished operation.";

    /// <summary>Whether only the WAL that a replica has not received counts as its lag.</summary>
    public bool IgnoresReplay { get; init; }

    public override IEnumerable<Finding> Find() => [.. Maintenance(), .. Leader(), .. PendingRestarts(), .. Synchronous(), .. Replicas()];

    public IEnumerable<Finding> Maintenance()
    {
        const string Paused = "maintenance mode is on, so Patroni does not fail over or start a stopped PostgreSQL server";
        if (View is not { Paused: true } view)
            yield break;
        bool isDown = view.ServingLeader is null || view.Members.Any(static m => m.State == "stopped");
        yield return (isDown ? Outage("maintenance", "patroni", Paused) : Warning("maintenance", "patroni", Paused))
            .Run(Hapg("resume"), "to leave maintenance mode")
            .Fails("pause");
    }

    public IEnumerable<Finding> Leader()
    {
        if (View is { Leader: null })
            yield return Symptom("no-leader", "patroni", $"the cluster has no leader and cannot accept writes{Awaited(View)}")
                .Advise("Check the members' 'logs' for the cause.")
                .Advise("Only if the member with the latest commits is permanently lost, run 'failover --to <member>'.")
                .Advise("That command can lose commits.")
                .Advise(Manifest.StandbyOf is { } other ? $"If {other.Cluster} has been restored, run 'demote --discard-writes'." : "")
                .Fails("leader");
        else if (View is { Leader: { } leader, ServingLeader: null })
            yield return Symptom("leader-down", leader.Name, $"PostgreSQL is not running on the leader (state {leader.State})")
                .SeeLog("member")
                .Advise("If the leader does not recover and a replica is eligible, run 'failover --to <member>'.")
                .Fails("leader");
    }

    /// <param name="awaited">Whether to report only a shortage that ends without action, because a suitable replica streams.</param>
    public IEnumerable<Finding> Synchronous(bool awaited = false)
    {
        if (View is not { } view)
            yield break;
        int actual = view.Members.Count(static m => m.IsSynchronous),
            wanted = view.IsStandby ? 0 : Deployed.Patroni.SynchronousReplicas,
            declared = view.IsStandby ? 0 : Manifest.Patroni.SynchronousReplicas;
        bool hasCandidate = view.Replicas.Any(r => Streams(r) && !r.IsSynchronous && Declared(r)?.MayBeSynchronous != false);
        string some = $"{actual} of {wanted} replicas";
        if (actual < wanted && (hasCandidate || !awaited))
            yield return Warning("synchronous", "patroni", $"{some} are synchronous, so automatic failover may not be possible")
                .Advise("No action is needed once the replicas stream again.")
                .As(FindingRole.Symptom)
                .Fails("synchronous");
        else if (!awaited && (declared == 0 ? actual > 0 : actual < declared))
            yield return Repair(
                    Warning("synchronous", "patroni", $"{actual} replicas are synchronous, but the manifest requires {declared}")
                )
                .Fails("synchronous");
    }

    /// <summary>Patroni adds a replica to the quorum a few loops after it starts to stream, so only a wait needs these findings.</summary>
    public IEnumerable<Finding> Uncounted() =>
        from replica in View is { IsStandby: false } view ? view.Replicas : []
        where Deployed.Patroni.SynchronousMode == SynchronousMode.Quorum && Streams(replica) && !replica.IsOfQuorum
        where Declared(replica) is { MayBeSynchronous: true, MayLead: true }
        select Advice("quorum-pending", replica.Name, "the replica streams, but the leader has not added it to the quorum yet");

    /// <param name="expected">A member to report if it is absent, in addition to those of the topology.</param>
    public IEnumerable<Finding> Replicas(params string[] expected)
    {
        if (View is not { } view)
            return [];
        var explained = view.Members.Select(static m => m.Name).Union(State.Record.Known?.Diverged.Keys.AsEnumerable() ?? []);
        var absent = Deployed.Patroni.Members.Concat(Manifest.Patroni.Members).Select(static m => m.Name).Union(expected).Except(explained);
        return
        [
            .. absent.Select(name => Absent(name, view).Fails("replicas")),
            .. view.Replicas.Select(r => Of(r, view.Leader)).OfType<Finding>(),
        ];
    }

    private string Awaited(ClusterView view)
    {
        string[] running = [.. view.Members.Where(static m => m.IsRunning).Select(static m => m.Name)];
        return State.Record.Known is { Lost: false, Voters: { } voters } && !voters.AreRepresentedBy(running)
            ? $". It waits for {voters.Awaited(running)}, because the running members may lack acknowledged commits"
            : "";
    }

    private IEnumerable<Finding> PendingRestarts() =>
        from member in View?.Members ?? []
        where member.PendingRestart
        select Advice("pending-restart", member.Name, "changed settings require a restart")
            .Run(Hapg("restart --pending"), "for a rolling restart")
            .Fails("pending restart");

    private Finding? Of(MemberView replica, MemberView? leader)
    {
        if (!Streams(replica))
            return Symptom("not-streaming", replica.Name, $"the replica is not streaming (state {replica.State})")
                .SeeLog("member")
                .Fails("replicas", "timeline", "lag");
        if (replica.Timeline != leader?.Timeline)
            return Symptom("timeline", replica.Name, $"the replica is on timeline {replica.Timeline}, unlike the leader")
                .SeeLog("member")
                .Fails("timeline", "lag");
        // Patroni does not promote a replica that has received too little, and the proxies skip one that has replayed too little.
        ByteSize reads = Deployed.HAProxy.ReplicasMaximumLag;
        bool isReplayHeld =
            Deployed.Postgres.Time("recovery_min_apply_delay") is { Milliseconds: > 0 }
            || new ReplayRules(Manifest, State).Find().Any(f => f.Where == replica.Name);
        long? lag = isReplayHeld || IgnoresReplay ? replica.ReceiveLag : replica.Lag;
        string? what =
            lag is null ? "unknown"
            : lag > reads.Bytes ? $"{replica.Lag} bytes, which exceeds replicasMaximumLag ({reads})"
            : Deployed.Patroni.MaximumLagOnFailover is { } limit && replica.ReceiveLag > limit.Bytes
                ? $"{replica.Lag} bytes, which exceeds maximumLagOnFailover ({limit})"
            : null;
        if (what is null)
            return null;
        return Warning("lag", replica.Name, $"replication lag is {what}")
            .Advise("Watch the lag with 'status'. If the replica does not catch up, check its disk and network.")
            .Fails("lag");
    }

    private bool Streams(MemberView replica) => replica.Streams(Deployed.Postgres.Version);

    private PatroniMember? Declared(MemberView member) => Deployed.Patroni.Members.FirstOrDefault(m => m.Name == member.Name);

    private Finding Absent(string name, ClusterView view) =>
        MemberServices.Of(Deployed, State.Services).FirstOrDefault(m => m.Name == name) switch
        {
            { IsFenced: true } => Warning("member-fenced", name, "an unfinished operation keeps the member stopped").Advise(Fenced),
            { } member when view.ServingLeader is not null && State.Server(name) is { Error: null, Primary: false } => Repair(
                Problem("member-unregistered", name, "PostgreSQL is running, but Patroni is not registered in etcd")
                    .As(FindingRole.Suspect),
                new RepairStep.Register(member)
            ),
            null when Deployed.Patroni.Members.All(m => m.Name != name) => Repair(
                Problem("member-down", name, "the member is not deployed")
            ),
            _ => Symptom("member-down", name, "the member is down").SeeLog("member"),
        };
}
