namespace HAPostgres;

/// <summary>The connection pool: one on each of its hosts.</summary>
public sealed record PgBouncerTopology
{
    public required string Image { get; init; }

    /// <summary>Names of the hosts that run a pooler.</summary>
    public required EquatableArray<string> Hosts { get; init; }

    /// <summary>The port published on every one of its hosts.</summary>
    public required int Port { get; init; }

    /// <summary>Whether no host publishes <see cref="Port"/>: only containers on the application network reach the pool.</summary>
    public bool Unpublished { get; init; }

    public required PoolMode PoolMode { get; init; }

    /// <summary>Whether it has each database under a second name, too, that leads to the replicas.</summary>
    public bool ReadPools { get; init; }

    /// <summary>What follows a database's name in the second one.</summary>
    public const string ReadSuffix = "_replicas";

    /// <summary>Client connections, per pooler.</summary>
    public required int MaxClientConnections { get; init; }

    /// <summary>Client connections that one address may have at once, per pooler.</summary>
    public required int MaxConnectionsPerSource { get; init; }

    /// <summary>Server connections, per user and database and pooler.</summary>
    public required int DefaultPoolSize { get; init; }

    /// <summary>
    /// The size of a pool in session pooling, in place of <see cref="DefaultPoolSize"/>. It is null if the manifest sets that size.
    /// </summary>
    public int? SessionPoolSize { get; init; }

    /// <summary>Server connections kept open, per user and database and pooler.</summary>
    public required int MinPoolSize { get; init; }

    /// <summary>
    /// Further server connections, per user and database and pooler, once a client has waited for <see cref="ReservePoolTimeout"/>.
    /// </summary>
    public required int ReservePoolSize { get; init; }

    public required Duration ReservePoolTimeout { get; init; }

    /// <summary>Server connections, per database and pooler.</summary>
    public required int MaxDatabaseConnections { get; init; }

    /// <summary>Server connections of one user over all databases, per pooler; 0 if only the derived limits apply.</summary>
    public required int MaxUserConnections { get; init; }

    /// <summary>Named prepared statements kept for each server connection; 0 when they are not supported.</summary>
    public required int MaxPreparedStatements { get; init; }

    /// <summary>Start-up parameters that are ignored instead of refused.</summary>
    public required EquatableArray<string> IgnoreStartupParameters { get; init; }

    /// <summary>The number of pools (pairs of user and database) whose connections direct clients cannot take.</summary>
    public required int ExpectedPools { get; init; }

    /// <summary>The roles whose pools have their own size.</summary>
    public EquatableArray<RolePools> RolePools { get; init; }

    public required Duration ServerIdleTimeout { get; init; }

    public required Duration ServerLifetime { get; init; }

    public required Duration ServerConnectTimeout { get; init; }

    /// <summary>Pause after a failed login to the server before the next.</summary>
    public required Duration ServerLoginRetry { get; init; }

    /// <summary>Time that a query waits for a server connection before its client is dropped.</summary>
    public required Duration QueryWaitTimeout { get; init; }

    /// <summary>The role that looks passwords up with <c>auth_query</c>. Not a superuser.</summary>
    public required string AuthUser { get; init; }

    public required ResourceTopology Resources { get; init; }

    /// <summary>The server connections of one expected pool. A session pool can grow to <see cref="SessionPoolSize"/>.</summary>
    public int PoolConnections => Capped(DefaultPoolSize + ReservePoolSize);

    /// <summary>As <see cref="PoolConnections"/>, for a pool of this role.</summary>
    public int PoolConnectionsOf(string role) => PoolsOf(role) is { } own ? Capped(own.Size) : PoolConnections;

    /// <summary>The size of a pool in this mode, without the reserve.</summary>
    internal int SizeIn(PoolMode mode) => (mode == PoolMode.Session ? SessionPoolSize : null) ?? DefaultPoolSize;

    /// <summary>Null for a role whose pools have the usual size.</summary>
    internal RolePools? PoolsOf(string role) => RolePools.FirstOrDefault(p => p.Role == role);

    private int Capped(int size) =>
        Math.Min(
            Math.Min(size, MaxDatabaseConnections),
            Math.Min(MaxUserConnections == 0 ? int.MaxValue : MaxUserConnections, Math.Max(MaxClientConnections, MinPoolSize))
        );

    /// <summary>The size of an application's pool for one pooler. In session pooling, an idle connection holds a server connection.</summary>
    public int ClientPoolSize => ClientPoolSizeIn(PoolMode, SessionPoolSize ?? PoolConnections);

    internal int ClientPoolSizeIn(PoolMode mode, int connections) =>
        ClientPools.SizeFor(mode == PoolMode.Session ? Math.Min(connections, MaxConnectionsPerSource) : MaxConnectionsPerSource);

    /// <summary>The server connections of all expected pools of one pooler.</summary>
    public int ServerConnections => ExpectedPools * PoolConnections;
}

/// <summary>The pools of a role that has its own size.</summary>
/// <param name="Role">The role's name.</param>
/// <param name="Size">Server connections, per database and pooler.</param>
public sealed record RolePools(string Role, int Size);

/// <summary>PgBouncer's <c>pool_mode</c>.</summary>
public enum PoolMode
{
    /// <summary>A server connection for as long as the client stays: everything of PostgreSQL works.</summary>
    Session,

    /// <summary>A server connection for one transaction: many clients on few connections; session state does not work.</summary>
    Transaction,

    /// <summary>A server connection for one statement: no transactions of several statements.</summary>
    Statement,
}
