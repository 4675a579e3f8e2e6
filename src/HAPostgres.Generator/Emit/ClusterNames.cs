namespace HAPostgres.Generator.Emit;

/// <summary>What code calls by its name: members, endpoints, parameters, secrets, databases and roles.</summary>
internal sealed record ClusterNames(
    string Domain,
    EquatableArray<PatroniMember> Patroni,
    EquatableArray<EtcdMember> Etcd,
    ClusterEndpoints Endpoints,
    EquatableArray<SizedParameter> Parameters,
    EquatableArray<SecretFile> Secrets,
    EquatableArray<DatabaseTopology> Databases,
    EquatableArray<string> Roles,
    Duration LongestFailover
)
{
    public static ClusterNames Of(ClusterTopology topology) =>
        new(
            topology.Domain,
            topology.Patroni.Members,
            topology.Etcd.Members,
            ClusterEndpoints.Of(topology),
            Sizing.Of(topology).ToEquatableArray(),
            topology.Secrets,
            topology.Postgres.Databases,
            topology.Postgres.Roles.Where(static r => !r.IsGroup).Select(static r => r.Name).ToEquatableArray(),
            RecoveryEstimate.Of(topology).HostLost
        );
}

/// <summary>Where applications and people reach the cluster.</summary>
/// <param name="OddRoles">Roles that use the pool in another way than others do.</param>
internal sealed record ClusterEndpoints(
    EquatableArray<string> PoolHosts,
    int PoolPort,
    PoolMode PoolMode,
    string KeptSettings,
    PoolUse PoolUse,
    EquatableArray<OddRole> OddRoles,
    EquatableArray<string> ProxyHosts,
    int PrimaryPort,
    int ReplicasPort,
    int DirectPoolSize,
    EquatableArray<string> StatsHosts,
    int StatsPort,
    string StatsUser
)
{
    /// <summary>The parameters that PgBouncer tracks for each client of a shared connection.</summary>
    private const string Kept =
        "application_name,client_encoding,DateStyle,default_transaction_read_only,IntervalStyle,scram_iterations,search_path,"
        + "standard_conforming_strings,TimeZone";

    public static ClusterEndpoints Of(ClusterTopology topology)
    {
        PgBouncerTopology pool = topology.PgBouncer;
        HAProxyTopology proxy = topology.HAProxy;
        PoolUse usual = new(pool.PoolMode == PoolMode.Session, pool.ClientPoolSize);
        // What no host publishes has one name for all, on the application network, and the containers' own ports.
        return new(
            pool.Unpublished ? EquatableArray.Of($"{ServiceNames.PgBouncer}.{topology.Domain}") : pool.Hosts,
            pool.Unpublished ? ContainerPorts.Pool : pool.Port,
            pool.PoolMode,
            Kept,
            usual,
            topology
                .Postgres.Roles.Select(r => new OddRole(
                    r.Name,
                    new(topology.PoolModeOf(r.Name) == PoolMode.Session, topology.ClientPoolSizeOf(r.Name))
                ))
                .Where(r => r.Use != usual)
                .ToEquatableArray(),
            proxy.Unpublished ? EquatableArray.Of($"{ServiceNames.HAProxy}.{topology.Domain}") : proxy.Hosts,
            proxy.Unpublished ? ContainerPorts.Primary : proxy.PrimaryPort,
            proxy.Unpublished ? ContainerPorts.Replicas : proxy.ReplicasPort,
            proxy.ClientPoolSize,
            proxy.Hosts,
            proxy.StatsPort,
            proxy.StatsUser
        );
    }
}

/// <summary>How an application uses the pool.</summary>
/// <param name="KeepsSessions">Whether each of its connections holds a session of PostgreSQL.</param>
/// <param name="Connections">How many it opens at the most, to one pooler.</param>
internal sealed record PoolUse(bool KeepsSessions, int Connections);

internal sealed record OddRole(string Name, PoolUse Use);
