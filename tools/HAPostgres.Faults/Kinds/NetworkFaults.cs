namespace HAPostgres.Faults.Kinds;

/// <summary>What happens between some of the hosts, by packet filters.</summary>
internal static class NetworkFaults
{
    private static readonly TimeSpan s_hold = TimeSpan.FromSeconds(40);

    private static readonly string[] s_fifth = ["-m", "statistic", "--mode", "random", "--probability", "0.2", "-j", "DROP"];

    public static IEnumerable<Fault> All { get; } =
    [
        new()
        {
            Name = "leader-etcd-cut",
            What = "the leader is partitioned from etcd for 40 s",
            Explanation =
                "With `failsafeMode`, the leader keeps its role while all other members acknowledge it. Otherwise, it demotes "
                + "itself after `retryTimeout`.",
            Inject = static scene => scene.Separate(scene.Leader, scene.EtcdContainers),
            Heal = static scene => scene.RemoveRules(),
            Hold = s_hold,
            Lasts = true,
        },
        new()
        {
            Name = "leader-replicas-cut",
            What = "the leader is partitioned from both replicas, but not from etcd, for 40 s",
            Explanation =
                "The leader keeps the lock. Commits wait until a replica streams again, so the downtime includes the partition. With "
                + "`dataLoss` set to `some`, the leader accepts unreplicated writes after `wal_sender_timeout` and Patroni's next loop.",
            Inject = static scene => scene.Separate(scene.Leader, scene.PatroniContainers(scene.Synchronous, scene.Other)),
            Heal = static scene => scene.RemoveRules(),
            Hold = s_hold,
            Lasts = true,
        },
        new()
        {
            Name = "leader-replica-cut",
            What = "the leader is partitioned from only its synchronous replica for 40 s",
            Explanation = "Commits behave as in `replica-host-cut`.",
            Inject = static scene => scene.Separate(scene.Leader, scene.PatroniContainers(scene.Synchronous)),
            Heal = static scene => scene.RemoveRules(),
            Hold = s_hold,
            Lasts = true,
            Estimate = "a synchronous replica's host fails",
        },
        new()
        {
            Name = "one-way-in",
            What = "the leader's host can send but not receive packets for 40 s",
            Explanation = "The effect is the same as a full partition: the leader cannot renew its lock.",
            Inject = static scene => scene.Filter(scene.Leader, "raw", "PREROUTING", "-i", "eth0", "-j", "DROP"),
            Heal = static scene => scene.RemoveRules(),
            Hold = s_hold,
            Lasts = true,
            Estimate = "a network partition isolates the leader's host",
        },
        new()
        {
            Name = "one-way-out",
            What = "the leader's host can receive but not send packets for 40 s",
            Explanation = "The effect is the same as a full partition: the leader cannot renew its lock.",
            Inject = static scene => scene.Filter(scene.Leader, "raw", "OUTPUT", "-o", "eth0", "-j", "DROP"),
            Heal = static scene => scene.RemoveRules(),
            Hold = s_hold,
            Lasts = true,
            Estimate = "a network partition isolates the leader's host",
        },
        new()
        {
            Name = "packet-loss",
            What = "the leader's host loses 20% of its packets in both directions for 60 s",
            Explanation = "TCP retransmissions slow all traffic down. A late lock renewal can cause a failover.",
            Inject = static async scene =>
            {
                await scene.Filter(scene.Leader, ["raw", "PREROUTING", "-i", "eth0", .. s_fifth]);
                await scene.Filter(scene.Leader, ["raw", "OUTPUT", "-o", "eth0", .. s_fifth]);
            },
            Heal = static scene => scene.RemoveRules(),
            Hold = TimeSpan.FromSeconds(60),
            Lasts = true,
        },
    ];
}
