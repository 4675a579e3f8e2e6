using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Workflows.Leaders;

/// <summary>
/// When a member can be taken away. During a failover each replica may be the next leader. With quorum commit, a commit waits for any of
/// the replicas that the leader counts on, and Patroni counts on one some loops after it began to stream: until then all commits may wait
/// for one other member, and whoever takes that away holds them up.
/// </summary>
internal static class QuorumReplicas
{
    /// <summary>Patroni changes nothing for a loop after a promotion, names a replica in the next, and counts on it in a third.</summary>
    private const int Loops = 4;

    /// <summary>
    /// Waits until a leader serves that counts on every replica that streams and may take over; for some loops at most, since one that
    /// was just given another role waits for its restart.
    /// </summary>
    /// <returns>The cluster as it is then, which may still have no leader.</returns>
    /// <exception cref="DeployException">No source shows the cluster.</exception>
    public static async Task<ClusterView> WaitAsync(CommandContext context, CancellationToken cancel)
    {
        ClusterView? view = null;
        await Wait.UntilAsync(
            context.Clock,
            context.Topology.Patroni.LoopWait.TimeSpan * Loops,
            async () => AreCounted(context.Topology, view = await ClusterObserver.SeeAsync(context, cancel)),
            cancel
        );
        return view!;
    }

    private static bool AreCounted(ClusterTopology topology, ClusterView view) =>
        view.ServingLeader is not null
        && (
            topology.Patroni.SynchronousMode != SynchronousMode.Quorum
            || view.IsStandby
            || view.Replicas.All(r => r.IsOfQuorum || !r.Streams(topology.Postgres.Version) || !MayCount(topology, r))
        );

    // One that may never lead is counted only where no other is there.
    private static bool MayCount(ClusterTopology topology, MemberView replica) =>
        topology.Patroni.Members.Any(m => m.Name == replica.Name && m is { MayBeSynchronous: true, MayLead: true });
}
