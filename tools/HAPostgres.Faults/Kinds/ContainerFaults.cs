namespace HAPostgres.Faults.Kinds;

/// <summary>What happens to one container.</summary>
internal static class ContainerFaults
{
    public const string Killed = "the leader's container is killed";

    public const string ReplicaLost = "a synchronous replica's host fails";
    private const string PoolerLost = "a PgBouncer or HAProxy instance fails";

    /// <summary>A client's time limit to connect, and a second of the busy machine.</summary>
    private static readonly TimeSpan s_connect = TimeSpan.FromSeconds(3 + 1);

    public static Fault Stop { get; } =
        new()
        {
            Name = "container-stop",
            What = "the leader's container is stopped (`docker stop`)",
            Explanation =
                "Patroni shuts PostgreSQL down and releases the leader lock, so the failover does not wait for `ttl`. Its REST API "
                + "stays up until the proxies have seen the demotion.",
            Inject = static scene => scene.DockerOn(scene.Leader, "stop", scene.Patroni(scene.Leader)),
            Estimate = Killed,
        };

    public static IEnumerable<Fault> All { get; } =
    [
        new()
        {
            Name = "container-kill",
            What = "the leader's container is killed",
            Explanation =
                "The replication connections close, so the replicas release the lock after a fifth of `leaderSilenceTimeout`. Swarm "
                + "restarts the container, and its member rejoins as a replica.",
            Inject = static scene => scene.DockerOn(scene.Leader, "kill", "--signal", "KILL", scene.Patroni(scene.Leader)),
            HasTimeline = true,
            Estimate = Killed,
        },
        Stop,
        new()
        {
            Name = "container-pause",
            What = "the leader's container is frozen (`docker pause`)",
            Explanation =
                "Connections stay open but get no response. The replicas release the lock after twice `leaderSilenceTimeout`. After "
                + "the container resumes, no replica confirms its commits, and the former leader is demoted.",
            Inject = static scene => scene.DockerOn(scene.Leader, "pause", scene.Patroni(scene.Leader)),
            Heal = static scene => scene.Thaw(scene.Leader, scene.Patroni(scene.Leader)),
            Hold = TimeSpan.FromSeconds(50),
            Lasts = true,
            EndsAfterFailover = true,
            Estimate = "the leader's container is frozen",
        },
        new()
        {
            Name = "replica-kill",
            What = "a synchronous replica's container is killed",
            Explanation =
                "The leader detects the closed connection immediately. With `synchronousMode` set to `on`, commits wait until "
                + "Patroni selects another synchronous replica (`loopWait`). With `quorum`, the other replica confirms them.",
            Inject = static scene => scene.DockerOn(scene.Synchronous, "kill", "--signal", "KILL", scene.Patroni(scene.Synchronous)),
            Suffers = static scene => [scene.Synchronous],
            Estimate = ReplicaLost,
        },
        new()
        {
            Name = "haproxy-kill",
            What = "HAProxy is killed on the client's host",
            Explanation =
                "Its connections close. Clients of ports 5000 and 5001 try the next host, or wait for Swarm to restart HAProxy. "
                + "PgBouncer keeps using the last known leader.",
            Inject = static scene => scene.DockerOn(scene.Leader, "kill", "--signal", "KILL", scene.HAProxy(scene.Leader)),
            HitsClientHost = true,
            Estimate = PoolerLost,
            ClientsShare = s_connect,
        },
        new()
        {
            Name = "pgbouncer-kill",
            What = "PgBouncer is killed on the client's host",
            Explanation = "Its connections close, and clients try the next host in their list.",
            Inject = static scene => scene.DockerOn(scene.Leader, "kill", "--signal", "KILL", scene.PgBouncer(scene.Leader)),
            HitsClientHost = true,
            Estimate = PoolerLost,
            ClientsShare = s_connect,
        },
    ];
}
