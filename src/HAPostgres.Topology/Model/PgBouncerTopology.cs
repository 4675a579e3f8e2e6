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

    /// <summary>
    /// How many pools (pairs of user and database) are in use at once: the pool accepts every database, so the connection
    /// budget cannot be derived from the declared ones.
    /// </summary>
    public required int ExpectedPools { get; init; }

    /// <summary>The pools among them that have a size of their own.</summary>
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

    /// <summary>
    /// Server connections of one pool at the most. A pool opens one for each connected client, and without clients only
    /// <see cref="MinPoolSize"/>.
    /// </summary>
    public int PoolConnections => Capped(DefaultPoolSize + ReservePoolSize);

    /// <summary>As <see cref="PoolConnections"/>, for a pool of this role.</summary>
    public int PoolConnectionsOf(string role) => PoolsOf(role) is { } own ? Capped(own.Size) : PoolConnections;

    /// <summary>Null for a role whose pools have the usual size.</summary>
    internal RolePools? PoolsOf(string role) => RolePools.FirstOrDefault(p => p.Role == role);

    private int Capped(int size) =>
        Math.Min(
            Math.Min(size, MaxDatabaseConnections),
            Math.Min(MaxUserConnections == 0 ? int.MaxValue : MaxUserConnections, Math.Max(MaxClientConnections, MinPoolSize))
        );

    /// <summary>
    /// How many connections an application keeps open to one pooler at the most, so that a second one of the same role and database finds
    /// as many. With session pooling each of them holds a server connection, idle or not.
    /// </summary>
    public int ClientPoolSize => ClientPoolSizeIn(PoolMode, PoolConnections);

    internal int ClientPoolSizeIn(PoolMode mode, int connections) =>
        Math.Max(
            1,
            Math.Min(100, (mode == PoolMode.Session ? Math.Min(connections, MaxConnectionsPerSource) : MaxConnectionsPerSource) / 2)
        );

    /// <summary>Pools of the usual size.</summary>
    public int UsualPools => Math.Max(0, ExpectedPools - RolePools.Sum(static p => p.Count));

    /// <summary>Server connections of one pooler at the most.</summary>
    public int ServerConnections => (UsualPools * PoolConnections) + RolePools.Sum(p => p.Count * Capped(p.Size));
}

/// <summary>The pools of a role that has a size of its own.</summary>
/// <param name="Role">Its name.</param>
/// <param name="Size">Server connections, per database and pooler.</param>
/// <param name="Count">How many databases it has such a pool for.</param>
public sealed record RolePools(string Role, int Size, int Count);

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
