using HAPostgres.Cluster;
using HAPostgres.Faults.Running;

namespace HAPostgres.Faults.Kinds;

/// <summary>Checks that the replicas do not release a lock early twice in a short time.</summary>
internal static class SecondRelease
{
    /// <summary>Four times <c>leaderSilenceTimeout</c>, and less than the remaining time of a lock that was renewed in time.</summary>
    private static readonly TimeSpan s_isolation = TimeSpan.FromSeconds(8);

    public static Fault Fault { get; } =
        new()
        {
            Name = "second-release",
            What = "the leader's container is killed, and the new leader's host is partitioned for 8 s as soon as redundancy is restored",
            Explanation =
                "After an early release, only the lease decides for twice `ttl`. The run fails if the new leader has lost its lock "
                + "at the end of the partition.",
            Inject = InjectAsync,
            Heal = static async scene =>
            {
                // Each call waits for the swarm, so both links must come up without waiting for the other call.
                await Task.WhenAll(scene.Lab.Heal(scene.Synchronous), scene.Lab.Heal(scene.Other));
            },
            Lasts = true,
            Suffers = static scene => [scene.Synchronous, scene.Other],
        };

    private static async Task InjectAsync(Scene scene)
    {
        TimeSpan protectedUntil = Ledger.Now + (2 * scene.Topology.Patroni.Ttl.TimeSpan);
        await scene.DockerOn(scene.Leader, "kill", "--signal", "KILL", scene.Patroni(scene.Leader));
        await LabCluster.Until(() => Task.FromResult(scene.Clients!.TimelineChanged), "no replica was promoted");
        if (await scene.ReadKey(scene.Leader, Etcd.LastRelease) is null)
            throw new InvalidOperationException("the first lock was not released early");

        // Without a complete cluster, the lease would decide in any case.
        await scene.UntilHealthy();
        string successor = await scene.LeaderNow();
        await scene.Lab.Cut(successor);
        await Task.Delay(s_isolation);
        string? holder = await scene.ReadKey(scene.Leader, "leader");
        if (Ledger.Now > protectedUntil)
            throw new InvalidOperationException("the former leader rejoined too late for a second fault within twice ttl");
        if (holder != scene.PatroniMember(successor))
            scene.Violations.Add($"the lock of {successor} was released early, although the previous early release was recent");
    }
}
