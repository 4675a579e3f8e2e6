namespace HAPostgres.Manifests;

internal sealed class PatroniSettings
{
    [Setting(
        "The cluster's name in etcd.",
        Derived = "the cluster name",
        Pattern = NamePatterns.ClusterName,
        PatternText = NamePatterns.ClusterNameText
    )]
    public string? Scope { get; set; }

    [Setting(
        "The etcd key prefix that Patroni uses.",
        Default = "/service",
        Pattern = "(/[A-Za-z0-9_-]+)+",
        PatternText = "a path that starts with a slash"
    )]
    public string Namespace { get; set; } = "";

    [Setting("The Patroni members and their hosts.", Derived = "one member per host")]
    public List<PatroniMemberSettings>? Members { get; set; }

    [Setting(
        "The parent of the members' data directories on each host.",
        Default = "/var/lib/patroni",
        Pattern = NamePatterns.AbsolutePath,
        PatternText = NamePatterns.AbsolutePathText
    )]
    public string DataDirectory { get; set; } = "";

    [Setting(
        "The time to live of the leader lock. If the leader is lost and the replicas cannot release the lock early (see "
            + "leaderSilenceTimeout), no other member can be promoted until the lock expires.",
        Default = "20s",
        Min = "20s",
        Max = "1h"
    )]
    public Duration Ttl { get; set; }

    [Setting(
        "How long the leader must be unreachable for all replicas before they release its lock, without waiting for ttl. It must be at "
            + "least 1s and shorter than ttl, or 0s to turn the early release off. The early release requires that commits wait for a "
            + "synchronous replica's flush, and that every member that can be synchronous can be promoted.",
        Derived = "a tenth of ttl",
        Max = "1h"
    )]
    public Duration? LeaderSilenceTimeout { get; set; }

    [Setting("The interval between runs of Patroni's HA loop.", Default = "5s", Min = "1s", Max = "10min")]
    public Duration LoopWait { get; set; }

    [Setting("How long Patroni retries an etcd or PostgreSQL operation.", Default = "5s", Min = "3s", Max = "10min")]
    public Duration RetryTimeout { get; set; }

    [Setting(
        "The maximum lag at which an asynchronous replica can be promoted. A synchronous replica has every acknowledged commit, so it "
            + "can be promoted regardless of lag.",
        Derived = "1MB if synchronousMode is off, otherwise unlimited",
        Max = "1TB"
    )]
    public ByteSize? MaximumLagOnFailover { get; set; }

    [Setting(
        "The replication mode. With off, commits do not wait for replicas. With on, they wait for synchronousNodeCount designated "
            + "replicas. With quorum, they wait for any synchronousNodeCount replicas, so a single replica failure does not delay "
            + "commits.",
        Derived = "off for a single member; quorum if more than synchronousNodeCount replicas are eligible and no member "
            + "sets syncPriority; otherwise on"
    )]
    public SynchronousMode? SynchronousMode { get; set; }

    [Setting(
        "Whether commits wait while no replica can confirm them. If false, the leader then acknowledges commits that only it has.",
        Derived = "true if replication is synchronous and objectives.dataLoss is none, otherwise false; a cluster with only one eligible "
            + "replica must set this to true or dataLoss to some"
    )]
    public bool? SynchronousModeStrict { get; set; }

    [Setting(
        "Whether a cancel request ends a commit's wait for synchronous replicas, as in unmodified PostgreSQL. If true, such a commit "
            + "is reported as successful, and a failover can lose it.",
        Default = "false"
    )]
    public bool AllowCommitCancellation { get; set; }

    [Setting(
        "Whether a planned leader change may empty unlogged tables and reset unlogged sequences without a typed confirmation.",
        Default = "false"
    )]
    public bool AllowLossOfUnloggedRows { get; set; }

    [Setting(
        "Whether a planned leader change may lose replication slots that are not in patroni.slots without a typed confirmation.",
        Default = "false"
    )]
    public bool AllowLossOfUndeclaredSlots { get; set; }

    [Setting("How many replicas a commit waits for.", Default = "1", Min = "1", Max = "100")]
    public int SynchronousNodeCount { get; set; }

    [Setting(
        "If a synchronous replica lags behind the most advanced replica by more than this amount, Patroni replaces it. By default, a "
            + "connected synchronous replica is not replaced.",
        Min = "1kB",
        Max = "1TB"
    )]
    public ByteSize? MaximumLagOnSyncnode { get; set; }

    [Setting(
        "Permanent replication slots that survive a failover, for logical decoding or external replicas. If you remove a slot from this "
            + "list, `hapg deploy` drops it and its consumer loses its position. Slots created with SQL stay on the member where they "
            + "were created and are not managed, unless their names start with patroni_.",
        Derived = "none"
    )]
    public List<SlotSettings>? Slots { get; set; }

    [Setting("Whether the leader keeps its role during an etcd outage, provided that it can reach all other members.", Default = "true")]
    public bool FailsafeMode { get; set; }

    [Setting(
        "How long a crashed leader can try to recover before a failover starts. Patroni's default of 300s would allow that much downtime.",
        Default = "0s",
        Max = "1h"
    )]
    public Duration PrimaryStartTimeout { get; set; }

    [Setting("How long Patroni waits for PostgreSQL to stop when it demotes the leader.", Default = "15s", Max = "1h")]
    public Duration PrimaryStopTimeout { get; set; }

    [Setting(
        "The time between SIGTERM and SIGKILL. It must be long enough for PostgreSQL's shutdown checkpoint.",
        Default = "90s",
        Min = "1s",
        Max = "1h"
    )]
    public Duration StopGracePeriod { get; set; }

    [Setting(
        "The size of /dev/shm, which holds the shared memory segments of parallel queries.",
        Derived = "a quarter of the memory limit, at least 64MB",
        Min = "16MB",
        Max = "64TB"
    )]
    public ByteSize? SharedMemory { get; set; }

    [Setting("The container image.", Derived = "the HAPostgres image", Pattern = NamePatterns.Image, PatternText = NamePatterns.ImageText)]
    public string? Image { get; set; }

    [Setting("Resource limits and reservations for each member.")]
    public ResourceSettings Resources { get; set; } = new();
}

[Shorthand(nameof(Host))]
internal sealed class PatroniMemberSettings
{
    [Setting("The host that the member runs on.", Required = true)]
    public string? Host { get; set; }

    [Setting(
        "The name of the member and of its service.",
        Derived = "`patroni-HOST`",
        Pattern = NamePatterns.ServiceName,
        PatternText = NamePatterns.ClusterNameText
    )]
    public string? Name { get; set; }

    [Setting(
        "The member's data directory on its host.",
        Derived = "a subdirectory of patroni.dataDirectory named after the host",
        Pattern = NamePatterns.AbsolutePath,
        PatternText = NamePatterns.AbsolutePathText
    )]
    public string? DataDirectory { get; set; }

    [Setting("Whether the member is excluded from promotion.", Default = "false")]
    public bool NoFailover { get; set; }

    [Setting(
        "The promotion priority among members with the same WAL position. The highest value wins, and 0 is equivalent to noFailover.",
        Derived = "1",
        Min = "0",
        Max = "1000000"
    )]
    public int? FailoverPriority { get; set; }

    [Setting("Whether the member is excluded from synchronous replication.", Default = "false")]
    public bool NoSync { get; set; }

    [Setting(
        "The priority for selection as a synchronous replica. Higher values are preferred, and 0 is equivalent to noSync.",
        Derived = "1",
        Min = "0",
        Max = "1000000"
    )]
    public int? SyncPriority { get; set; }

    [Setting("Whether the member is excluded from read traffic on haproxy.replicasPort.", Default = "false")]
    public bool NoLoadBalance { get; set; }

    [Setting("The member to replicate from instead of the leader (cascading replication).")]
    public string? ReplicateFrom { get; set; }
}

[Shorthand(nameof(Name))]
internal sealed class SlotSettings
{
    [Setting(
        "The slot's name.",
        Required = true,
        Pattern = "[a-z0-9_]{1,63}",
        PatternText = "lowercase letters, digits and underscores, at most 63 characters"
    )]
    public string? Name { get; set; }

    [Setting(
        "The database of a logical slot. If it is omitted, the slot is physical.",
        Pattern = NamePatterns.DatabaseName,
        PatternText = NamePatterns.DatabaseNameText
    )]
    public string? Database { get; set; }

    [Setting(
        "The output plugin of a logical slot.",
        Derived = "pgoutput for a logical slot",
        Pattern = "[a-z_][a-z0-9_]{0,62}",
        PatternText = "the name of a library, such as \"pgoutput\""
    )]
    public string? Plugin { get; set; }
}
