using HAPostgres.Faults.Running;

namespace HAPostgres.Faults.Kinds;

/// <summary>Two at once, or one after the other.</summary>
internal static class CombinedFaults
{
    private static readonly TimeSpan s_between = TimeSpan.FromSeconds(40);

    public static IEnumerable<Fault> All { get; } =
    [
        new()
        {
            Name = "two-in-a-row",
            What = "the leader's container is killed, and the new leader's container 15 s later",
            Explanation =
                "The second fault occurs before redundancy is restored. Only a replica with every acknowledged commit can be "
                + "promoted, so the cluster may have to wait for the first member. The second lock is not released early.",
            Inject = static async scene =>
            {
                await scene.DockerOn(scene.Leader, "kill", "--signal", "KILL", scene.Patroni(scene.Leader));
                await Task.Delay(TimeSpan.FromSeconds(15));
                string successor = await scene.LeaderNow();
                await scene.DockerOn(successor, "kill", "--signal", "KILL", await scene.PatroniNow(successor));
            },
        },
        new()
        {
            Name = "switchover-replica-away",
            What = "planned switchover while the third member is frozen",
            Explanation = "The synchronous replica is promoted as usual. The third member catches up when it resumes.",
            Inject = static async scene =>
            {
                await scene.DockerOn(scene.Other, "pause", scene.Patroni(scene.Other));
                // It waits for every replica in the end, this one too.
                scene.Begin("switchover", "--yes");
            },
            Heal = static scene => scene.Thaw(scene.Other, scene.Patroni(scene.Other)),
            Hold = TimeSpan.FromSeconds(20),
            Lasts = true,
            Suffers = static scene => [scene.Other],
            Estimate = PlannedFaults.Estimate,
        },
        new()
        {
            Name = "commit-cancelled",
            What = "commits are canceled while no replica is reachable, and then the leader's host is partitioned",
            Explanation =
                "A command timeout or an aborted request has the same effect. The commit keeps waiting, so the application gets a "
                + "connection error and no acknowledgment. HAPostgres.Client checks the outcome on the next leader and retries the "
                + "transaction.",
            Inject = static async scene =>
            {
                await scene.Separate(scene.Leader, scene.PatroniContainers(scene.Synchronous, scene.Other));
                // Again and again: of the first commit that waits a replica may have the WAL, and only its answer is lost.
                string cancelled = await scene.InPatroni(
                    scene.Leader,
                    $"""
                    for _ in 1 2 3; do
                      sleep 0.25
                      psql -XAtq -c "SELECT pg_cancel_backend(pid) FROM pg_stat_activity
                        WHERE wait_event = 'SyncRep' AND application_name = '{Applications.Name}'"
                    done
                    """
                );
                await scene.Lab.Cut(scene.Leader);
                if (cancelled == "")
                    throw new InvalidOperationException("no commit of an application waited for a replica");
            },
            Heal = static async scene =>
            {
                await scene.RemoveRules();
                await scene.Lab.Heal(scene.Leader);
            },
            Hold = s_between,
            Lasts = true,
            LeaseEstimate = static estimate => estimate.HostLost,
        },
        new()
        {
            Name = "etcd-restart-host-cut",
            What = "an etcd member restarts, and 40 s later the etcd leader's host is partitioned for 40 s",
            Explanation =
                "That host runs a replica, so the leader keeps its role. As in a rolling update, the restarted etcd member has a "
                + "new address and must take part in the election.",
            Inject = static async scene =>
            {
                await scene.MoveEtcdLeader(scene.Other);
                await scene.RestartEtcd(scene.Synchronous);
                await Task.Delay(s_between);
                await scene.Lab.Cut(scene.Other);
            },
            Heal = static scene => scene.Lab.Heal(scene.Other),
            Hold = 2 * s_between,
            Lasts = true,
            Suffers = static scene => [scene.Other],
            Estimate = ContainerFaults.ReplicaLost,
        },
        new()
        {
            Name = "host-after-host",
            What = "a replica's host is partitioned for 15 s, and 4 s later the other replica's host for 20 s",
            Explanation =
                "The leader's host stays connected. Overlay DNS names and routes can be missing for up to a minute after the first "
                + "partition. Without `etcd.hostPort`, the etcd members may be unable to reach each other.",
            Inject = static async scene =>
            {
                await scene.Lab.Cut(scene.Other);
                await Task.Delay(TimeSpan.FromSeconds(15));
                await scene.Lab.Heal(scene.Other);
                await Task.Delay(TimeSpan.FromSeconds(4));
                await scene.Lab.Cut(scene.Synchronous);
                await Task.Delay(TimeSpan.FromSeconds(20));
            },
            Heal = static async scene =>
            {
                await scene.Lab.Heal(scene.Other);
                await scene.Lab.Heal(scene.Synchronous);
            },
            Hold = TimeSpan.Zero,
            Lasts = true,
            Suffers = static scene => [scene.Synchronous],
        },
    ];
}
