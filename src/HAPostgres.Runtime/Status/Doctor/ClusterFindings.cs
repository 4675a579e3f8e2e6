using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Proxies;
using HAPostgres.Runtime.Workflows.Repair;

namespace HAPostgres.Runtime.Status.Doctor;

/// <summary>What is wrong with Patroni's members, etcd, poolers and the database.</summary>
internal static class ClusterFindings
{
    /// <summary>A replica that is further behind has more to catch up than a moment's writes.</summary>
    private const long LagLimit = 64 << 20;

    /// <summary>Of the quota, at which etcd takes no more writes.</summary>
    private const double QuotaLimit = 0.8;

    private const string FencedRemedy = "Do not start the member manually. Run 'status' to see how to complete the unfinished operation.";

    public static IEnumerable<Finding> Of(ClusterTopology topology, ClusterState cluster) =>
        [
            .. Members(topology, cluster).Select(AsSymptom),
            .. History(topology, cluster),
            .. Etcd(topology, cluster),
            .. Pools(cluster).Select(AsSymptom),
            .. Databases(topology, cluster),
            .. cluster.Objects.IsSeen(out DeclaredObjects? objects, out _)
                ? objects.Drift(topology).Select(static d => Finding.Warning(DeclaredObjects.Name, d.What, $"{d.Remedy}."))
                : [],
        ];

    private static Finding AsSymptom(Finding finding) => finding.Severity == Severity.Problem ? finding.AsSymptom() : finding;

    private static IEnumerable<Finding> Members(ClusterTopology topology, ClusterState cluster)
    {
        if (!cluster.Members.IsSeen(out ClusterView? view, out _))
            yield break;
        if (view.Paused)
            yield return Finding.Warning(
                "patroni",
                "maintenance mode is on, so Patroni does not fail over or restart a stopped PostgreSQL server",
                "Run 'resume' to leave maintenance mode."
            );
        if (view.Leader is not { } leader)
        {
            yield return Finding.Problem(
                "patroni",
                "the cluster has no leader and cannot accept writes",
                view.Paused
                    ? "Run 'resume' so that Patroni can elect a leader."
                    : "Check the members' 'logs' for the cause. Only if the member with the latest commits is permanently lost, "
                        + "run 'failover --to <member>', which can lose commits."
                        + (
                            topology.StandbyOf is { } other
                                ? $" If {topology.Name} was replicating from {other.Cluster} and that cluster has since been restored, "
                                    + "run 'demote --discard-writes'."
                                : ""
                        )
            );
            yield break;
        }
        if (view.ServingLeader is null)
            yield return Finding.Problem(
                leader.Name,
                $"PostgreSQL is not running on the leader (state {leader.State}), so the cluster cannot accept writes",
                $"Run 'logs {leader.Name}' to find the cause. If the leader does not recover and a replica is eligible, run 'failover "
                    + "--to <member>'."
            );
        foreach (PatroniMember down in topology.Patroni.Members.Where(m => view.Members.All(v => v.Name != m.Name)))
            yield return IsFenced(topology, cluster, down)
                ? Finding.Warning(down.Name, "an unfinished operation keeps the member stopped", FencedRemedy)
                : Finding.For("<member>", Severity.Problem, down.Name, "the member is down", "Run 'logs <member>' to find the cause.");
        foreach (MemberView replica in view.Replicas)
        {
            if (!replica.Streams(topology.Postgres.Version))
                yield return Finding.For(
                    "<member>",
                    Severity.Problem,
                    replica.Name,
                    $"the replica is not streaming (state {replica.State})",
                    "Run 'logs <member>' to find the cause. To rebuild the replica, run 'reinit <member>'."
                );
            else if (replica.Timeline != leader.Timeline)
                yield return Finding.For(
                    "<member>",
                    Severity.Problem,
                    replica.Name,
                    $"the replica is on timeline {replica.Timeline}, but the leader is on timeline {leader.Timeline}",
                    "Run 'reinit <member>' to rebuild the replica."
                );
            else if (replica.Lag > LagLimit)
                yield return Finding.Warning(
                    replica.Name,
                    $"replication lag is {replica.Lag} bytes",
                    "Watch the lag with 'status'. If the replica does not catch up, check its disk and network."
                );
        }
        foreach (MemberView waiting in view.Members.Where(static m => m.PendingRestart))
            yield return Finding.Advice(
                waiting.Name,
                "changed settings require a restart",
                "Run 'restart --pending' for a rolling restart."
            );
        int synchronous = view.Members.Count(static m => m.IsSynchronous);
        if (synchronous < topology.Patroni.SynchronousReplicas)
            yield return Finding
                .Warning(
                    "patroni",
                    $"{synchronous} of {topology.Patroni.SynchronousReplicas} replicas are synchronous, so a failover could lose commits",
                    "No action is needed once the replicas stream again."
                )
                .AsSymptom();
    }

    private static bool IsFenced(ClusterTopology topology, ClusterState cluster, PatroniMember member) =>
        MemberServices.Of(topology, cluster.Services).Any(m => m.Name == member.Name && m.IsFenced);

    private static IEnumerable<Finding> History(ClusterTopology topology, ClusterState cluster)
    {
        if (cluster.History.IsSeen(out FollowedHistory? history, out _) && !history.Follows)
            yield return Finding.Problem(topology.Name, $"{history}", FollowedHistory.Remedy(topology));
    }

    private static IEnumerable<Finding> Etcd(ClusterTopology topology, ClusterState cluster)
    {
        if (!cluster.Etcd.IsSeen(out IReadOnlyList<EtcdView>? members, out _))
            yield break;
        foreach (EtcdView member in members.Where(static m => !m.Healthy))
            yield return Finding
                .For(
                    "<member>",
                    Severity.Problem,
                    member.Name,
                    "the etcd member does not respond to quorum reads",
                    "Run 'logs <member>' to find the cause."
                )
                .AsSymptom();
        if (EtcdHealth.Alarm(members) is { } alarm)
            yield return Finding.Problem(
                "etcd",
                alarm,
                "For NOSPACE, run 'deploy' to compact and defragment etcd and clear the alarm. If the alarm returns, raise "
                    + "etcd.quotaBackend. For CORRUPT, check the member's 'logs' and the etcd documentation."
            ) with
            {
                Role = FindingRole.Cause,
                Command = members.Any(static m => m.Alarms.Contains("NOSPACE")) ? Fault.Deploy : null,
            };
        foreach (string member in cluster.StoredAsLearners.IsSeen(out IReadOnlyList<string>? learners, out _) ? learners : [])
            yield return Finding.Warning(
                member,
                "the voting member is recorded as a learner and would lose its vote with etcd 3.6, because etcd 3.5.1 to 3.5.19 does "
                    + "not persist a promotion",
                "When all etcd members are healthy, run 'deploy' to remove and re-add the member. Alternatively, update etcd to 3.5.26 "
                    + "or later, which repairs the record."
            );
        foreach (
            EtcdView member in members.Where(m => m.DatabaseSize is { } size && size.Bytes > QuotaLimit * topology.Etcd.QuotaBackend.Bytes)
        )
            yield return Finding.For(
                "<member>",
                Severity.Warning,
                member.Name,
                $"the database size is {member.DatabaseSize}, near the quota of {topology.Etcd.QuotaBackend} at which etcd rejects writes",
                $"Run this on the member's host: docker exec $(docker ps -qf name={topology.Name}_<member>) entrypoint etcdctl "
                    + "defrag. History is compacted every hour. If the database does not shrink, raise etcd.quotaBackend."
            );
    }

    private static IEnumerable<Finding> Pools(ClusterState cluster)
    {
        foreach (PoolerState pooler in cluster.Poolers.IsSeen(out IReadOnlyList<PoolerState>? poolers, out _) ? poolers : [])
        {
            if (pooler.State == "resumed")
                yield return Finding.Warning(
                    $"pooler at {pooler.Address}",
                    "the pooler was left paused by an interrupted switchover and has been resumed",
                    "No action is needed."
                );
            else if (pooler.State != "active")
                yield return Finding.Problem(
                    $"pooler at {pooler.Address}",
                    pooler.State is "paused" or "suspended"
                        ? $"the pooler is {pooler.State}, so queries are waiting"
                        : $"could not read the pooler state: {pooler.State}",
                    "To resume a paused pooler, run 'doctor' while no other command is changing the cluster. Run 'logs pgbouncer' for "
                        + "details."
                );
        }
    }

    private static IEnumerable<Finding> Databases(ClusterTopology topology, ClusterState cluster)
    {
        if (!cluster.Database.IsSeen(out DatabaseFacts? database, out _))
            yield break;
        foreach (Finding finding in ConnectionFindings.Of(database.Connections))
            yield return finding;
        foreach (SlotState slot in database.Slots.Where(static s => !s.Active))
        {
            PatroniMember? member = topology.Patroni.Members.FirstOrDefault(m => m.SlotName == slot.Name);
            bool listed = topology.Patroni.Slots.Any(s => s.Name == slot.Name);
            yield return Finding.Warning(
                $"slot {slot.Name}",
                $"the slot is inactive and retains {new ByteSize(slot.RetainedBytes)} of WAL on the leader",
                member is not null && IsFenced(topology, cluster, member) ? FencedRemedy
                    : member is not null ? "The slot's member is not streaming. Bring it back, or rebuild it with 'reinit'."
                    : listed
                        ? "If the slot is no longer needed, remove it from patroni.slots in the manifest and deploy. Patroni recreates "
                            + "the slots listed there."
                    : $"If the slot is no longer needed, drop it: SELECT pg_drop_replication_slot('{slot.Name}')"
            ) with
            {
                Role = member is null ? FindingRole.Independent : FindingRole.Symptom,
            };
        }
        foreach (string name in database.CollationMismatches)
            yield return Finding.Problem(
                $"database {name}",
                "collation version mismatch, so text indexes may be corrupt",
                $"REINDEX the text indexes, then run ALTER DATABASE {name} REFRESH COLLATION VERSION."
            );
    }
}
