namespace HAPostgres.Faults.Kinds;

/// <summary>What happens between some of the hosts, by packet filters.</summary>
internal static class NetworkFaults
{
    private static readonly TimeSpan s_hold = TimeSpan.FromSeconds(40);

    /// <summary>The pause does not divide <c>loopWait</c>, so the stalls hit different parts of Patroni's loop.</summary>
    private const string Stalls = """
        set -e
        rules() {
          iptables --wait -t raw "$1" PREROUTING -i eth0 -j DROP
          iptables --wait -t raw "$1" OUTPUT -o eth0 -j DROP
        }
        for _ in {1..12}; do
          rules -I
          sleep 1
          rules -D
          sleep 3.3
        done
        """;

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
                "The leader vetoes the early release. If all replicas have voted and can confirm commits without it, the leader "
                + "stops PostgreSQL and withdraws its veto. A replica is then promoted.",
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
            KeepsLeader = true,
            Estimate = "a synchronous replica's host fails",
        },
        new()
        {
            Name = "one-way-in",
            What = "the leader's host can send but not receive packets for 40 s",
            Explanation = "The effect is the same as a full partition: the replicas get no response and release the lock.",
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
            Explanation = "The effect is the same as a full partition: the replicas get no response and release the lock.",
            Inject = static scene => scene.Filter(scene.Leader, "raw", "OUTPUT", "-o", "eth0", "-j", "DROP"),
            Heal = static scene => scene.RemoveRules(),
            Hold = s_hold,
            Lasts = true,
            Estimate = "a network partition isolates the leader's host",
        },
        new()
        {
            Name = "network-stalls",
            What = "the network of the leader's host stalls 12 times for 1 s",
            Explanation = "Each stall is shorter than `leaderSilenceTimeout`. Commits wait until TCP retransmits.",
            Inject = static scene => scene.OnHost(scene.Leader, Stalls),
            Lasts = true,
            KeepsLeader = true,
        },
        PacketLoss(10, "TCP retransmissions slow all traffic down. The leader still answers most of the replicas' pings.") with
        {
            KeepsLeader = true,
        },
        PacketLoss(20, "TCP retransmissions slow all traffic down. A late lock renewal can cause a failover."),
    ];

    private static Fault PacketLoss(int percent, string explanation) =>
        new()
        {
            Name = $"packet-loss-{percent}",
            What = $"the leader's host loses {percent}% of its packets in both directions for 60 s",
            Explanation = explanation,
            Inject = async scene =>
            {
                string[] drop = ["-m", "statistic", "--mode", "random", "--probability", $"0.{percent:00}", "-j", "DROP"];
                await scene.Filter(scene.Leader, ["raw", "PREROUTING", "-i", "eth0", .. drop]);
                await scene.Filter(scene.Leader, ["raw", "OUTPUT", "-o", "eth0", .. drop]);
            },
            Heal = static scene => scene.RemoveRules(),
            Hold = TimeSpan.FromSeconds(60),
            Lasts = true,
        };
}
