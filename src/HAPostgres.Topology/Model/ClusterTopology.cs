namespace HAPostgres;

/// <summary>
/// A whole cluster with everything explicit: the one model that the compiler checks, the build renders and the runtime operates.
/// Immutable, and equal to another with equal values.
/// </summary>
public sealed record ClusterTopology
{
    /// <summary>The cluster's name; also the name of its Swarm stack.</summary>
    public required string Name { get; init; }

    /// <summary>Whether <c>dev up</c> derived the topology. Its data is in volumes, and its services publish no ports.</summary>
    public bool IsDevelopment { get; init; }

    /// <summary>The swarm that it runs in: hosts of the same name in different swarms are different machines.</summary>
    public required string Swarm { get; init; }

    /// <summary>
    /// What the labels on Swarm nodes start with: <c>{prefix}patroni</c>, <c>{prefix}etcd</c>, <c>{prefix}pgbouncer</c>,
    /// <c>{prefix}haproxy</c>, <c>{prefix}backup</c>.
    /// </summary>
    public required string LabelPrefix { get; init; }

    public required EquatableArray<HostTopology> Hosts { get; init; }

    public required PostgresTopology Postgres { get; init; }

    public required PatroniTopology Patroni { get; init; }

    public required EtcdTopology Etcd { get; init; }

    public required PgBouncerTopology PgBouncer { get; init; }

    public required HAProxyTopology HAProxy { get; init; }

    public required NetworkTopology Networks { get; init; }

    /// <summary>The image of the program itself, in which the rendered scripts run it; no service does.</summary>
    public required string CliImage { get; init; }

    public required LoggingTopology Logging { get; init; }

    /// <summary>Null where the cluster has no backup.</summary>
    public BackupTopology? Backup { get; init; }

    /// <summary>The cluster that this one can follow; null where it leads for itself alone.</summary>
    public StandbyTopology? StandbyOf { get; init; }

    /// <summary>Null if the manifest imports no database.</summary>
    public ImportTopology? ImportFrom { get; init; }

    /// <summary>Null where the cluster has no endpoints for Prometheus.</summary>
    public MonitoringTopology? Monitoring { get; init; }

    /// <summary>Every secret of the cluster: names and places, never values.</summary>
    public required EquatableArray<SecretFile> Secrets { get; init; }

    /// <summary>DNS names and addresses that the client-facing certificates contain in addition to those of the hosts.</summary>
    public EquatableArray<string> ExtraCertificateNames { get; init; }

    public required ObjectivesTopology Objectives { get; init; }

    /// <summary>
    /// Roles with which the cluster's own programs log in by password, and no application ever does. The role that replicas stream with is
    /// not among them.
    /// </summary>
    public IReadOnlyList<string> OwnRoles => [Postgres.Superuser, Postgres.RewindUser, Postgres.MonitorUser, PgBouncer.AuthUser];

    /// <summary>How long a role keeps a server connection of the pool.</summary>
    public PoolMode PoolModeOf(string role) => Postgres.Roles.FirstOrDefault(r => r.Name == role)?.PoolMode ?? PgBouncer.PoolMode;

    /// <summary>As <see cref="PgBouncerTopology.ClientPoolSize"/>, for one role.</summary>
    public int ClientPoolSizeOf(string role)
    {
        int pool = (PgBouncer.PoolsOf(role) is null ? PgBouncer.SessionPoolSize : null) ?? PgBouncer.PoolConnectionsOf(role);
        int? limit = Postgres
            .Databases.Where(d => d.Owner == role || d.Grants.Any(g => g.Role == role))
            .Select(static d => d.ConnectionLimit)
            .Append(Postgres.Roles.FirstOrDefault(r => r.Name == role)?.ConnectionLimit)
            .Min();
        return PgBouncer.ClientPoolSizeIn(PoolModeOf(role), Math.Min(pool, limit / Math.Max(1, PgBouncer.Hosts.Count) ?? pool));
    }

    /// <summary>Whether a client of the pool may keep a server connection for as long as it stays.</summary>
    public bool PoolsSessions => PgBouncer.PoolMode == PoolMode.Session || Postgres.Roles.Any(static r => r.PoolMode == PoolMode.Session);

    /// <summary>Whether a service reads or writes a repository away from the swarm: in a bucket, or on an SSH server.</summary>
    public bool HasRemoteRepository => StandbyOf?.Repository is not null || Backup?.Repositories.Any(static r => r.IsRemote) == true;

    /// <summary>The DNS suffix of every member inside the cluster's networks; certificates are for <c>*.{Domain}</c>.</summary>
    public string Domain => $"{Name}.internal";
}
