using System.Runtime.Serialization;

namespace HAPostgres.Manifests;

internal sealed class PgBouncerSettings
{
    [Setting("The hosts that run PgBouncer.", Derived = "every host")]
    public List<string>? Hosts { get; set; }

    [Setting(
        "The published PgBouncer port. Swarm opens it on all addresses of each host. Use a firewall to restrict access "
            + "(docs/networking.md).",
        Default = "6432",
        Min = "1",
        Max = "65535"
    )]
    public int Port { get; set; }

    [Setting(
        "Whether the hosts publish the port. If false, only containers on networks.application can connect, at "
            + "pgbouncer.CLUSTER.internal on port 6432.",
        Default = "true"
    )]
    public bool Published { get; set; }

    [Setting("How long a client keeps its server connection: session, transaction or statement.", Default = "session")]
    public PoolMode PoolMode { get; set; }

    [Setting(
        "Whether each declared database also has a read pool, NAME_replicas, that routes to the replicas. Requires PostgreSQL 17 or "
            + "later.",
        Default = "false"
    )]
    public bool ReadPools { get; set; }

    [Setting("How clients authenticate.", Default = "scram-sha-256")]
    public AuthMethod AuthMethod { get; set; }

    [Setting("The maximum number of client connections per pooler.", Default = "10000", Min = "1", Max = "100000")]
    public int MaxClientConnections { get; set; }

    [Setting(
        "The maximum number of concurrent client connections from one IP address, per pooler. Applications behind the same NAT share "
            + "this limit.",
        Derived = "half of maxClientConnections; if all roles use session pooling, most of the server connections of one role, and at "
            + "least 100",
        Min = "1",
        Max = "100000"
    )]
    public int? MaxConnectionsPerSource { get; set; }

    [Setting(
        "The number of server connections per pool (user and database pair) on each pooler.",
        Derived = "in session pooling, all server connections of one role; otherwise 20, or fewer if max_connections or "
            + "haproxy.maxConnections requires it",
        Min = "1",
        Max = "10000"
    )]
    public int? DefaultPoolSize { get; set; }

    [Setting(
        "The number of server connections kept open per pool and pooler. A pool with clients keeps at least one. The minimum is "
            + "suspended for 5 minutes if another pool needs the connections.",
        Default = "0",
        Min = "0",
        Max = "10000"
    )]
    public int MinPoolSize { get; set; }

    [Setting(
        "The number of additional server connections that a pool can open on each pooler after a client has waited for reservePoolTimeout.",
        Derived = "5, or a fifth of the available connections if that is fewer",
        Min = "0",
        Max = "10000"
    )]
    public int? ReservePoolSize { get; set; }

    [Setting("How long a client waits before the reserve pool is used.", Default = "3s", Max = "1h")]
    public Duration ReservePoolTimeout { get; set; }

    [Setting(
        "The maximum number of server connections per database on each pooler.",
        Derived = "100 if defaultPoolSize is set, otherwise no separate limit",
        Min = "1",
        Max = "10000"
    )]
    public int? MaxDatabaseConnections { get; set; }

    [Setting(
        "The number of pools (pairs of user and database) whose connections direct clients cannot take. Each counts with defaultPoolSize, "
            + "or 20, plus reservePoolSize. The pools also share the other connections.",
        Default = "1",
        Min = "1",
        Max = "100000"
    )]
    public int ExpectedPools { get; set; }

    [Setting(
        "The maximum number of server connections per role on each pooler, across all databases. If 0, only the limits derived from "
            + "max_connections apply (docs/sizing.md).",
        Default = "0",
        Min = "0",
        Max = "10000"
    )]
    public int MaxUserConnections { get; set; }

    [Setting(
        "The number of named prepared statements that PgBouncer keeps per server connection to support them in transaction pooling. 0 "
            + "disables this support.",
        Default = "200",
        Min = "0",
        Max = "10000"
    )]
    public int MaxPreparedStatements { get; set; }

    [Setting(
        "Startup parameters that PgBouncer ignores instead of rejecting the connection. List parameters that drivers send but PgBouncer "
            + "cannot track. The list replaces the default, so include extra_float_digits.",
        Derived = "`extra_float_digits`",
        Pattern = "[a-z_][a-z0-9_.]{0,62}",
        PatternText = "a lowercase parameter name"
    )]
    public List<string>? IgnoreStartupParameters { get; set; }

    [Setting(
        "The idle time after which a server connection is closed. Keep it below 900s, after which IPVS and many firewalls drop idle "
            + "connections.",
        Default = "10min",
        Min = "1s",
        Max = "1d"
    )]
    public Duration ServerIdleTimeout { get; set; }

    [Setting("The age at which a server connection is closed.", Default = "1h", Min = "1s", Max = "7d")]
    public Duration ServerLifetime { get; set; }

    [Setting(
        "The timeout for connecting to PostgreSQL. PgBouncer's default of 15s would increase failover time.",
        Default = "3s",
        Min = "1s",
        Max = "5min"
    )]
    public Duration ServerConnectTimeout { get; set; }

    [Setting(
        "The delay before a failed server login is retried. PgBouncer's default of 15s would increase failover time.",
        Default = "300ms",
        Min = "100ms",
        Max = "5min"
    )]
    public Duration ServerLoginRetry { get; set; }

    [Setting(
        "How long a query can wait for a server connection before its client is disconnected.",
        Default = "2min",
        Min = "1s",
        Max = "1d"
    )]
    public Duration QueryWaitTimeout { get; set; }

    [Setting("The container image.", Derived = "the HAPostgres image", Pattern = NamePatterns.Image, PatternText = NamePatterns.ImageText)]
    public string? Image { get; set; }

    [Setting("Resource limits and reservations for each pooler.")]
    public ResourceSettings Resources { get; set; } = new();
}

/// <summary>PgBouncer's <c>auth_type</c>, as far as a manifest may ask for it.</summary>
internal enum AuthMethod
{
    [EnumMember(Value = "scram-sha-256")]
    ScramSha256,

    /// <summary>Refused by a rule: SCRAM users cannot log in through it.</summary>
    [EnumMember(Value = "md5")]
    Md5,
}
