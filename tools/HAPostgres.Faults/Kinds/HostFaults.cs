namespace HAPostgres.Faults.Kinds;

/// <summary>What happens to a whole host.</summary>
internal static class HostFaults
{
    private const string CutOff = "a network partition isolates the leader's host";

    private const string Partition =
        "The replicas release the lock after `leaderSilenceTimeout`, and one of them is promoted. The isolated leader acknowledges no "
        + "commits and stops PostgreSQL. After a long partition, the overlay network can take up to a minute to recover, and Swarm "
        + "replaces the containers of a host that it has marked as down.";

    private const string WithEtcdLeader =
        "The replicas can release the lock only after etcd has elected a new leader. That election renews all leases, so the "
        + "baseline waits for another `ttl`.";

    private static readonly Fault s_cut = Cut(40) with
    {
        Name = "host-cut",
        What = "the leader's host is partitioned",
        EndsAfterFailover = true,
        EtcdLeader = EtcdPlacement.OnReplicaHost,
    };

    private static readonly Fault s_power = s_cut with
    {
        Name = "host-power",
        What = "the leader's host loses power",
        Explanation =
            "The failover is the same as for a partition. After the host boots, its member runs `pg_rewind` and rejoins as a replica.",
        Inject = static scene => scene.Lab.KillEngine(scene.Leader),
        Heal = static scene => scene.Lab.StartEngine(scene.Leader),
    };

    public static IEnumerable<Fault> All { get; } =
    [
        s_cut,
        Cut(5),
        Cut(15),
        Cut(25),
        Cut(90),
        s_power with
        {
            HasTimeline = true,
        },
        s_cut with
        {
            Name = "host-cut-etcd-leader",
            What = "a host that runs both the leader and the etcd leader is partitioned",
            Explanation = WithEtcdLeader,
            EtcdLeader = EtcdPlacement.OnLeaderHost,
        },
        s_power with
        {
            Name = "host-power-etcd-leader",
            What = "a host that runs both the leader and the etcd leader loses power",
            Explanation = WithEtcdLeader,
            EtcdLeader = EtcdPlacement.OnLeaderHost,
        },
        new()
        {
            Name = "replica-host-cut",
            What = "a synchronous replica's host is partitioned for 30 s",
            Explanation =
                "With `synchronousMode` set to `on`, commits wait for `wal_sender_timeout` and for Patroni to select another "
                + "synchronous replica. With `quorum`, the other replica confirms them.",
            Inject = static scene => scene.Lab.Cut(scene.Synchronous),
            Heal = static scene => scene.Lab.Heal(scene.Synchronous),
            Hold = Fault.BeyondLease,
            Lasts = true,
            KeepsLeader = true,
            Suffers = static scene => [scene.Synchronous],
            Estimate = "a synchronous replica's host fails",
        },
        new()
        {
            Name = "engine-stop",
            What = "Docker Engine hangs on the leader's host for 40 s (SIGSTOP)",
            Explanation =
                "Containers keep running but cannot resolve names, because the engine is their DNS server. Swarm marks the host as "
                + "down and replaces its containers when the engine resumes.",
            Inject = static scene => scene.SignalEngine(scene.Leader, "STOP"),
            Heal = static scene => scene.SignalEngine(scene.Leader, "CONT"),
            Hold = TimeSpan.FromSeconds(40),
            Lasts = true,
        },
        new()
        {
            Name = "engine-kill",
            What = "Docker Engine is killed on the leader's host and restarts after 2 s",
            Explanation =
                "Containers keep running until the restarted engine stops them and Swarm replaces them. The failover is the same as "
                + "for `container-stop`.",
            Inject = static scene => scene.OnHost(scene.Leader, "pkill -KILL -x dockerd"),
            Hold = TimeSpan.FromSeconds(15),
        },
        new()
        {
            Name = "all-hosts-power",
            What = "all hosts lose power for 10 s",
            Explanation =
                "The Swarm managers wait 10 to 20 s, elect a leader and start the containers. etcd then needs a quorum, and Patroni "
                + "waits for the lock holder or for the lock to expire. Recovery is automatic. The downtime includes the power "
                + "outage.",
            Inject = static async scene =>
            {
                foreach (string host in scene.Hosts)
                    await scene.Lab.KillEngine(host);
            },
            Heal = static scene => scene.Lab.StartEngine([.. scene.Hosts]),
            HitsClientHost = true,
            HasTimeline = true,
            Hold = TimeSpan.FromSeconds(10),
            Lasts = true,
        },
    ];

    private static Fault Cut(int seconds) =>
        new()
        {
            Name = $"host-cut-{seconds}",
            What = $"the leader's host is partitioned for {seconds} s",
            Explanation = Partition,
            Inject = static scene => scene.Lab.Cut(scene.Leader),
            Heal = static scene => scene.Lab.Heal(scene.Leader),
            Hold = TimeSpan.FromSeconds(seconds),
            Lasts = true,
            Estimate = CutOff,
        };
}
