namespace HAPostgres;

/// <summary>Names inside the stack that do not depend on the manifest.</summary>
public static class ServiceNames
{
    public const string PgBouncer = "pgbouncer";

    public const string HAProxy = "haproxy";

    /// <summary>The service that collects metrics for Prometheus.</summary>
    public const string Metrics = "metrics";

    /// <summary>Prometheus and Alertmanager, where the stack has them.</summary>
    public const string Prometheus = "prometheus";

    /// <summary>The network, inside the stack, by which they reach the hosts' proxies, and who is told of alerts.</summary>
    public const string PrometheusNetwork = "prometheus-egress";

    public const string Grafana = "grafana";

    /// <summary>The status page, where the stack has it.</summary>
    public const string Status = "status";

    /// <summary>The service that reads the swarm for the status page.</summary>
    public const string StatusCollector = "status-collector";

    /// <summary>The network, inside the stack, through which the status collector reaches the hosts' proxies.</summary>
    public const string StatusNetwork = "status-egress";

    /// <summary>The named volume, on each host, in which the status collector writes its files.</summary>
    public const string StatusVolume = "status-files";

    /// <summary>What the certificate of etcd's and Patroni's clients is for, below the cluster's domain; no service has the name.</summary>
    public const string InternalClient = "internal-client";

    /// <summary>What a backup repository's certificate is for, below the cluster's domain; each repository has the name beside its own.
    /// </summary>
    public const string Backup = "backup";

    /// <summary>What the certificate of pgBackRest on members is for, below the cluster's domain.</summary>
    public const string BackupClient = "backup-client";

    /// <summary>The service that reads a repository of the cluster that this one follows.</summary>
    public const string Upstream = "upstream";

    /// <summary>The service that runs during an import.</summary>
    public const string Import = "import";

    /// <summary>The network, inside the stack, by which the service of a repository that is away from the swarm reaches it.</summary>
    public const string RepositoryNetwork = "repository-egress";

    /// <summary>The network, inside the stack, by which etcd's members reach each other's hosts.</summary>
    public const string EtcdHostsNetwork = "etcd-hosts";

    /// <summary>The named volume, on each host, through which a pooler reaches the proxy of its own host.</summary>
    public const string ProxySocketVolume = "proxy-socket";

    /// <summary>
    /// The variable that tells a repository's service in which swarm it runs. It is empty in the rendered stack, and `deploy` fills it in.
    /// </summary>
    public const string SwarmVariable = "HAPG_SWARM";

    /// <summary>The volume that holds the data of a member in a development cluster.</summary>
    public static string DevelopmentVolume(string member) => $"{member}-devdata";

    /// <summary>A host's name as part of a service's: it may hold dots and capitals, a service's may not.</summary>
    internal static string PartOf(string host) => host.ToLowerInvariant().Replace('.', '-');
}
