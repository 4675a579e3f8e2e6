namespace HAPostgres;

/// <summary>How long writes may stop and what may be lost, in the worst case and fault by fault, worked out from the settings.</summary>
/// <remarks>
/// The time for a lost host follows Pigsty's formula: ttl + loop_wait + promotion + rise x inter. If the host also ran the etcd leader,
/// the next etcd leader renews every lease (<c>Lease.refresh</c>), which adds up to another ttl. With the <see cref="EarlyRelease"/>,
/// leaderSilenceTimeout replaces the first ttl, and an etcd election and one retry replace the second. The time for a lost process follows
/// Patroni's manual: loop_wait + primary_start_timeout + loop_wait, or only loop_wait if that timeout is 0. PgBouncer's pause after a
/// failed login is added to each time.
/// </remarks>
internal sealed record RecoveryEstimate
{
    /// <summary>Promotion itself, as Pigsty counts it.</summary>
    private static readonly Duration s_promotion = Duration.FromSeconds(2);

    /// <summary>
    /// From the last answered connection to the end of a postmaster that hangs: interval, timeout and second attempt of the image's
    /// watch-postmaster.
    /// </summary>
    private static readonly Duration s_hangNoticed = Duration.FromSeconds(3 + 15 + 2);

    /// <summary>From the last page that a disk wrote to the end of the leader: six looks of watch-postmaster, and its pause.</summary>
    private static readonly Duration s_stuckNoticed = Duration.FromSeconds((6 * 3) + 1);

    private readonly ClusterTopology _topology;
    private readonly bool _etcdSurvives;
    private readonly bool _leadersMayShareHost;

    /// <summary>Null if the leader lock must expire.</summary>
    private readonly Duration? _silence;

    /// <summary>Whether anybody reads how the times add up.</summary>
    private readonly bool _inWords;

    private RecoveryEstimate(ClusterTopology topology, bool inWords = true)
    {
        _topology = topology;
        _inWords = inWords;
        _etcdSurvives = topology.EtcdSurvivesAnyHost();
        _leadersMayShareHost = topology.EtcdLeaderMayShareHost();
        LeaseReason = EarlyRelease.Obstacle(topology) ?? (topology.StandbyOf is null ? null : "the cluster is a standby");
        _silence = LeaseReason is null ? topology.Patroni.LeaderSilenceTimeout : null;
        HostLost = WithNewLeader(Expiry(_leadersMayShareHost ? 2 : 1)).Total;
    }

    /// <summary>Computed on demand: most rules need only a number.</summary>
    public EquatableArray<FaultEstimate> Faults => EachFault().ToEquatableArray();

    /// <summary>Why the lock of a lost leader must expire, as a clause that follows "because". Null with the early release.</summary>
    public string? LeaseReason { get; }

    /// <summary>The longest time that clients of the pool wait for a new leader after the loss of a host.</summary>
    /// <remarks>It assumes that the leader lock expires, because an early release prevents another one for twice the ttl.</remarks>
    public Duration HostLost { get; }

    /// <summary>How long writes can stop before an alert is justified: the objective, but at least <see cref="HostLost"/>.</summary>
    public Duration ToleratedDowntime =>
        _topology.Objectives.RecoveryTime is Duration promised && promised > HostLost ? promised : HostLost;

    /// <summary>The longest wait after a crash of the leader's PostgreSQL. Null if no other member can be promoted.</summary>
    public Duration? PostgresLost => Patroni.CanFailOver ? PostgresDies().WritesStop : null;

    /// <summary>The longest wait after the leader's container is killed. Null if no other member can be promoted.</summary>
    /// <inheritdoc cref="HostLost" path="/remarks"/>
    public Duration? ContainerLost => Patroni.CanFailOver ? WithNewLeader(ExpiryOrRestart()).Total : null;

    public static RecoveryEstimate Of(ClusterTopology topology) => new(topology);

    /// <summary>Whether writes go on in time after each fault of one component.</summary>
    internal bool Keeps(Duration promised) =>
        !new RecoveryEstimate(_topology, inWords: false).EachFault().Any(f => f.Promised && f.Exceeds(promised));

    private const string LeadersHost = "the leader's host fails";

    private PatroniTopology Patroni => _topology.Patroni;

    private bool Synchronous => Patroni.SynchronousMode != SynchronousMode.Off && !_topology.Postgres.CommitsLocally;

    private bool NeedsBothMembers => Synchronous && Patroni is { SynchronousModeStrict: true, SynchronousCandidates: 1 };

    private IEnumerable<FaultEstimate> EachFault()
    {
        if (!Patroni.CanFailOver)
        {
            yield return Unlimited(
                $"{LeadersHost} or its PostgreSQL crashes",
                "no other member can be promoted",
                "nothing if the host's disk is intact, otherwise everything",
                "place members on three hosts",
                "patroni.members"
            );
        }
        else
        {
            yield return HostIsLost();
            if (_leadersMayShareHost && !NeedsBothMembers)
                yield return HostIsLostWithEtcdsLeader();
            yield return HostIsCutOff();
            yield return PostgresDies();
            yield return PostgresHangs();
            yield return DiskHangs();
            yield return ContainerIsKilled();
            yield return ContainerIsFrozen();
            if (Patroni.SynchronousMode != SynchronousMode.Off)
                yield return SynchronousReplicaIsLost();
        }
        yield return PoolerIsLost();
        yield return QuorumIsLost();
        if (Patroni.CanFailOver)
            yield return Switchover();
    }

    private FaultEstimate HostIsLost() =>
        !_etcdSurvives
            ? Unlimited(
                LeadersHost,
                $"etcd can lose its quorum of {_topology.Etcd.Quorum} with that host",
                LostInFailover,
                "place etcd on three hosts",
                "etcd.members"
            )
        : NeedsBothMembers ? WithoutReplica(LeadersHost)
        : LeaderIsLost(LeadersHost, Release(new TimeSum()));

    private static FaultEstimate WithoutReplica(string fault) =>
        Unlimited(
            fault,
            "strict mode blocks writes without a synchronous replica, and no other replica is eligible",
            "nothing",
            "add a member",
            "patroni.members"
        );

    private FaultEstimate HostIsLostWithEtcdsLeader() =>
        LeaderIsLost(
            $"{LeadersHost} while it also runs the etcd leader",
            _silence is null
                ? Expiry(2)
                : Release(new TimeSum()).Then("etcd election", _topology.Etcd.LongestElection).Then("retryTimeout", Patroni.RetryTimeout)
        );

    private FaultEstimate HostIsCutOff()
    {
        FaultEstimate worst = _leadersMayShareHost && !NeedsBothMembers ? HostIsLostWithEtcdsLeader() : HostIsLost();
        return worst with
        {
            Fault = "a network partition isolates the leader's host",
            Lost = Synchronous ? "nothing" : $"writes to the isolated leader until it is demoted, for at most {Patroni.Ttl}",
        };
    }

    private FaultEstimate PostgresDies() => PostgresEnds("the leader's PostgreSQL crashes", new TimeSum());

    // watch-postmaster ends it, and Patroni goes on as after a crash.
    private FaultEstimate PostgresHangs() =>
        PostgresEnds("the leader's PostgreSQL hangs and accepts no connections", new TimeSum().Then("hang detection", s_hangNoticed));

    // watch-postmaster ends the container, which cannot give up the lock any more.
    private FaultEstimate DiskHangs() =>
        LeaderIsLost("the leader's disk hangs", Release(new TimeSum().Then("hang detection", s_stuckNoticed))) with
        {
            Promised = false,
        };

    private FaultEstimate PostgresEnds(string fault, TimeSum sum)
    {
        sum.Then("loopWait", Patroni.LoopWait);
        if (Patroni.PrimaryStartTimeout.Milliseconds > 0)
            sum.Then("primaryStartTimeout", Patroni.PrimaryStartTimeout).Then("loopWait", Patroni.LoopWait);
        return Limited(fault, WithNewLeader(sum), LostInFailover, "lower patroni.primaryStartTimeout", "patroni.primaryStartTimeout");
    }

    private FaultEstimate ContainerIsKilled()
    {
        const string Fault = "the leader's container is killed";
        return _silence is not null
            ? LeaderIsLost(Fault, Release(new TimeSum()))
            : LeaderIsLost(Fault, ExpiryOrRestart()) with
            {
                Remedy = "lower patroni.primaryStartTimeout or patroni.ttl",
                Setting = "patroni.primaryStartTimeout",
            };
    }

    // The kernel still accepts connections, so the replicas wait twice as long. The lock may expire before that.
    private FaultEstimate ContainerIsFrozen()
    {
        const string Fault = "the leader's container is frozen";
        if (NeedsBothMembers)
            return WithoutReplica(Fault);
        return LeaderIsLost(
            Fault,
            _silence is Duration silence && 2 * silence < Patroni.Ttl
                ? new TimeSum().Then(2, "leaderSilenceTimeout", silence).Then("loopWait", Patroni.LoopWait)
                : Expiry(1)
        );
    }

    private FaultEstimate SynchronousReplicaIsLost()
    {
        const string Fault = "a synchronous replica's host fails";
        bool spare = Patroni.SynchronousCandidates > Patroni.SynchronousReplicas;
        if (spare && Patroni.SynchronousMode == SynchronousMode.Quorum)
            return Limited(Fault, new TimeSum(), "nothing", "", "patroni.members") with
            {
                Because = "another replica in the quorum acknowledges commits",
            };
        if (NeedsBothMembers)
            return WithoutReplica(Fault);
        // wal_sender_timeout on the leader comes first, unless it is 0; then the member's key in etcd expires.
        int sender = _topology.Postgres.Number("wal_sender_timeout", 60_000);
        TimeSum sum =
            sender > 0 && sender < Patroni.Ttl.Milliseconds
                ? new TimeSum().Then("wal_sender_timeout", new Duration(sender))
                : new TimeSum().Then("ttl", Patroni.Ttl);
        return Limited(
            Fault,
            sum.Then("loopWait", Patroni.LoopWait),
            spare ? "nothing" : "nothing, but new commits exist only on the leader until the replica returns",
            "lower wal_sender_timeout",
            "postgres.parameters.wal_sender_timeout"
        );
    }

    private FaultEstimate PoolerIsLost() =>
        _topology.PgBouncer.Hosts.Count != 1 && _topology.HAProxy.Hosts.Count > 1
            ? Limited("a PgBouncer or HAProxy instance fails", new TimeSum(), "nothing", "", "pgbouncer.hosts") with
            {
                Because = "clients try the next host in their list after their connection timeout",
            }
            : Unlimited(
                "the only PgBouncer or HAProxy instance fails",
                "no other host runs an instance",
                "nothing",
                "add a second host",
                _topology.PgBouncer.Hosts.Count != 1 ? "haproxy.hosts" : "pgbouncer.hosts"
            );

    private FaultEstimate QuorumIsLost()
    {
        string fault = $"{_topology.Etcd.Members.Count - _topology.Etcd.Quorum + 1} of {_topology.Etcd.Members.Count} etcd members fail";
        return (
            Patroni.FailsafeMode
                ? Limited(fault, new TimeSum(), "nothing", "", "patroni.failsafeMode") with
                {
                    Because =
                        "in failsafe mode, the leader keeps its role while it can reach all other members, but no failover is "
                        + "possible until etcd recovers",
                }
                : Unlimited(
                    fault,
                    "the leader cannot renew its lock and is demoted",
                    "nothing",
                    "set failsafeMode to true",
                    "patroni.failsafeMode"
                )
        ) with
        {
            Promised = false,
        };
    }

    private FaultEstimate Switchover()
    {
        const string Fault = "a switchover is requested";
        bool limited = Patroni.SynchronousMode != SynchronousMode.Off && Patroni.PrimaryStopTimeout.Milliseconds > 0;
        return (
            limited
                ? Limited(
                    Fault,
                    WithNewLeader(new TimeSum().Then("loopWait", Patroni.LoopWait).Then("primaryStopTimeout", Patroni.PrimaryStopTimeout)),
                    "nothing",
                    "lower patroni.primaryStopTimeout",
                    "patroni.primaryStopTimeout"
                )
                : Unlimited(
                    Fault,
                    "PostgreSQL stops after its shutdown checkpoint, usually within seconds (primaryStopTimeout applies only "
                        + "in synchronous mode and must be at least 1s)",
                    "nothing",
                    "",
                    "patroni.primaryStopTimeout"
                )
        ) with
        {
            Promised = false,
        };
    }

    /// <summary>A fault after which the leader cannot release its own lock.</summary>
    /// <param name="noticed">The time until a replica notices that the lock is free.</param>
    private FaultEstimate LeaderIsLost(string fault, TimeSum noticed) =>
        _silence is null
            ? Limited(fault, WithNewLeader(noticed), LostInFailover, "lower patroni.ttl (minimum 20s)", "patroni.ttl") with
            {
                LeaseReason = LeaseReason,
            }
            : Limited(fault, WithNewLeader(noticed), LostInFailover, "lower patroni.leaderSilenceTimeout", "patroni.leaderSilenceTimeout");

    /// <summary>Adds the wait for the early release if it applies, and otherwise the wait for the lock to expire.</summary>
    private TimeSum Release(TimeSum sum) =>
        sum.Then(_silence is null ? "ttl" : "leaderSilenceTimeout", _silence ?? Patroni.Ttl).Then("loopWait", Patroni.LoopWait);

    private TimeSum Expiry(int times) => new TimeSum().Then(times, "ttl", Patroni.Ttl).Then("loopWait", Patroni.LoopWait);

    // Swarm may restart a killed container before its lock expires. The member then leads again after PostgreSQL has recovered.
    private TimeSum ExpiryOrRestart() =>
        Patroni.PrimaryStartTimeout.Milliseconds > 0
            ? Expiry(1).Then("primaryStartTimeout", Patroni.PrimaryStartTimeout).Then("loopWait", Patroni.LoopWait)
            : Expiry(1);

    private TimeSum WithNewLeader(TimeSum sum) =>
        sum.Then("wal_retrieve_retry_interval", _topology.Postgres.Time("wal_retrieve_retry_interval") ?? default)
            .Then("promotion", s_promotion)
            .Then(_topology.HAProxy.Rise, "checkInterval", _topology.HAProxy.CheckInterval)
            .Then("serverLoginRetry", _topology.PgBouncer.ServerLoginRetry);

    // Without a synchronous replica the lag is compared with the position that the leader published in its last loop.
    private string LostInFailover =>
        Synchronous ? "nothing"
        : Patroni.MaximumLagOnFailover is ByteSize lag
            ? $"the latest transactions: up to {lag} of WAL, plus the writes of the last {Patroni.LoopWait}"
        : "transactions that the synchronous replica has not received, because synchronous_commit does not wait for it";

    private FaultEstimate Limited(string fault, TimeSum sum, string lost, string remedy, string setting) =>
        new()
        {
            Fault = fault,
            WritesStop = sum.Total,
            Because = _inWords ? sum.Text : "",
            Lost = lost,
            Promised = true,
            Remedy = remedy,
            Setting = setting,
        };

    private static FaultEstimate Unlimited(string fault, string because, string lost, string remedy, string setting) =>
        new()
        {
            Fault = fault,
            WritesStop = null,
            Because = because,
            Lost = lost,
            Promised = true,
            Remedy = remedy,
            Setting = setting,
        };
}
