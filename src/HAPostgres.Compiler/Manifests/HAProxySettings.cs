namespace HAPostgres.Manifests;

internal sealed class HAProxySettings
{
    [Setting(
        "The hosts that run HAProxy. The list must include every PgBouncer host, because PgBouncer finds the leader through the local "
            + "proxy.",
        Derived = "every host"
    )]
    public List<string>? Hosts { get; set; }

    [Setting(
        "The published port for direct connections to the leader. Like pgbouncer.port, it is open on all addresses of the host.",
        Default = "5000",
        Min = "1",
        Max = "65535"
    )]
    public int PrimaryPort { get; set; }

    [Setting("The published port for connections to the replicas.", Default = "5001", Min = "1", Max = "65535")]
    public int ReplicasPort { get; set; }

    [Setting(
        "Whether the hosts publish primaryPort and replicasPort. If false, only containers on networks.application can connect, at "
            + "haproxy.CLUSTER.internal on ports 5000 and 5001. statsPort is always published.",
        Default = "true"
    )]
    public bool Published { get; set; }

    [Setting(
        "The replication lag above which a replica receives no connections. This limits stale reads.",
        Default = "100MB",
        Min = "1MB",
        Max = "1TB"
    )]
    public ByteSize ReplicasMaximumLag { get; set; }

    [Setting("Whether replicasPort routes to the leader if no replica is available.", Default = "leader")]
    public ReplicasFallback ReplicasFallback { get; set; }

    [Setting("The published HTTPS port for /stats and the read-only /cluster endpoint.", Default = "7000", Min = "1", Max = "65535")]
    public int StatsPort { get; set; }

    [Setting(
        "The user name for the statistics page. The password is stored as a secret.",
        Default = "admin",
        Pattern = "[A-Za-z0-9_.-]{1,32}",
        PatternText = "letters, digits, dots, hyphens and underscores"
    )]
    public string StatsUser { get; set; } = "";

    [Setting(
        "The maximum number of connections per proxy. primaryPort and replicasPort each get a quarter. The other half is reserved for "
            + "the read pools of the pooler on the same host.",
        Default = "10000",
        Min = "4",
        Max = "1000000"
    )]
    public int MaxConnections { get; set; }

    [Setting(
        "The maximum number of connections from one proxy to one member for clients of primaryPort and replicasPort. Additional clients "
            + "wait for up to connectTimeout.",
        Derived = "max_connections minus the reserved connections and the expected pools on that member, divided by the number of proxies",
        Min = "1",
        Max = "262143"
    )]
    public int? MaxDirectConnections { get; set; }

    [Setting(
        "The maximum number of concurrent connections from one IP address, counted separately for primaryPort and replicasPort on each "
            + "proxy. Applications behind the same NAT share this limit.",
        Derived = "half of maxDirectConnections, or up to 110 if that leaves a seventh for other addresses",
        Min = "1",
        Max = "1000000"
    )]
    public int? MaxConnectionsPerSource { get; set; }

    [Setting("The timeout for connecting to a member.", Default = "3s", Min = "1ms", Max = "1min")]
    public Duration ConnectTimeout { get; set; }

    [Setting(
        "The idle time after which a client is disconnected. It includes the time for which the client waits for a statement.",
        Derived = "serverTimeout if that is set, otherwise 24d, which is HAProxy's maximum",
        Min = "1s",
        Max = "24d"
    )]
    public Duration? ClientTimeout { get; set; }

    [Setting(
        "The idle time after which a server connection is closed.",
        Derived = "clientTimeout if that is set, otherwise 24d",
        Min = "1s",
        Max = "24d"
    )]
    public Duration? ServerTimeout { get; set; }

    [Setting("The timeout for a health check.", Default = "3s", Min = "1ms", Max = "1min")]
    public Duration CheckTimeout { get; set; }

    /// <remarks>
    /// HAProxy gives a check no more time than this to connect, TLS included. With 1 s and two checks a busy host was enough: its leader
    /// was marked down, and all sessions on it ended (on the lab, with 40 runnable processes for two processors).
    /// </remarks>
    [Setting(
        "The interval between health checks of a member. It is also the connect timeout of each check.",
        Default = "2s",
        Min = "100ms",
        Max = "1min"
    )]
    public Duration CheckInterval { get; set; }

    [Setting("The number of consecutive failed checks after which a member is marked down.", Default = "3", Min = "1", Max = "100")]
    public int Fall { get; set; }

    [Setting("The number of consecutive successful checks after which a member is marked up.", Default = "1", Min = "1", Max = "100")]
    public int Rise { get; set; }

    [Setting("The container image.", Derived = "the HAPostgres image", Pattern = NamePatterns.Image, PatternText = NamePatterns.ImageText)]
    public string? Image { get; set; }

    [Setting("Resource limits and reservations for each proxy.")]
    public ResourceSettings Resources { get; set; } = new();
}
