namespace HAPostgres;

/// <summary>The cluster's overlay networks.</summary>
public sealed record NetworkTopology
{
    /// <summary>Where applications in the same swarm reach pool and proxy. Exists outside of the stack, under exactly this name.</summary>
    public required string Application { get; init; }

    /// <summary>
    /// The addresses of <see cref="Application"/>, as in <c>172.28.0.0/24</c>; null where Docker chooses them, as for the others.
    /// </summary>
    public string? ApplicationSubnet { get; init; }

    /// <summary>Whether <see cref="Application"/> is not attachable: containers that are started by hand cannot join it.</summary>
    public bool ApplicationForServicesOnly { get; init; }

    /// <summary>Whether the hosts encrypt what they send each other on <see cref="Application"/> (IPsec).</summary>
    public bool ApplicationEncrypted { get; init; }

    /// <summary>etcd and Patroni; inside the stack, without a way out.</summary>
    public required string Internal { get; init; }

    public string? InternalSubnet { get; init; }

    /// <summary>Whether containers that are started by hand can join <see cref="Internal"/>.</summary>
    public bool InternalAttachable { get; init; }

    /// <summary>Proxy and Patroni; inside the stack, without a way out.</summary>
    public required string Backend { get; init; }

    public string? BackendSubnet { get; init; }

    /// <summary>Whether containers that are started by hand can join <see cref="Backend"/>.</summary>
    public bool BackendAttachable { get; init; }

    /// <summary>Of <see cref="ServiceNames.EtcdHostsNetwork"/>.</summary>
    public string? EtcdHostsSubnet { get; init; }

    /// <summary>Of <see cref="ServiceNames.RepositoryNetwork"/>.</summary>
    public string? RepositoryEgressSubnet { get; init; }

    /// <summary>Of <see cref="ServiceNames.PrometheusNetwork"/>.</summary>
    public string? PrometheusEgressSubnet { get; init; }

    /// <summary>The subnet of <see cref="ServiceNames.StatusNetwork"/>.</summary>
    public string? StatusEgressSubnet { get; init; }

    /// <summary>Of the network between the hosts; null for Docker's own, 1500.</summary>
    public int? Mtu { get; init; }

    /// <summary>Whether the hosts encrypt what they send each other on <see cref="Internal"/> and <see cref="Backend"/> (IPsec).</summary>
    public bool Encrypted { get; init; }
}

/// <summary>The json-file log of every container.</summary>
public sealed record LoggingTopology
{
    public required ByteSize MaxSize { get; init; }

    public required int MaxFiles { get; init; }

    /// <summary>Whether PostgreSQL, PgBouncer and HAProxy log every login.</summary>
    public required bool Logins { get; init; }
}
