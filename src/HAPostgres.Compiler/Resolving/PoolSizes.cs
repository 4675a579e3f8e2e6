using HAPostgres.Manifests;

namespace HAPostgres.Resolving;

/// <summary>The default sizes of the pools. They do not depend on the number of roles or databases.</summary>
internal static class PoolSizes
{
    private const int Usual = 20,
        UsualReserve = 5;

    public static EquatableArray<RolePools> Stated(Manifest manifest) =>
        (manifest.Postgres.Roles ?? [])
            .Where(static r => r.PoolSize is not null)
            .Select(static r => new RolePools(r.Name!, r.PoolSize!.Value))
            .ToEquatableArray();

    /// <summary>Without a pool size in the manifest, one database can use all connections of a pooler.</summary>
    public static int OfDatabase(PgBouncerSettings stated) =>
        stated.MaxDatabaseConnections ?? (stated.DefaultPoolSize is null ? stated.MaxClientConnections : 100);

    /// <summary>The size of an expected pool. If PostgreSQL or the proxy has too few connections, the pools share them.</summary>
    public static (int Size, int Reserve) Expected(Manifest manifest, int poolers)
    {
        PgBouncerSettings stated = manifest.PgBouncer;
        int size = stated.DefaultPoolSize ?? Usual,
            reserve = stated.ReservePoolSize ?? UsualReserve,
            pools = stated.ExpectedPools;
        int cap = Math.Min(OfDatabase(stated), stated.MaxUserConnections == 0 ? int.MaxValue : stated.MaxUserConnections);
        long perPool = Math.Min(cap, (long)size + reserve),
            all = Math.Max(1, (long)poolers * pools);
        long free =
            ParameterDefaults.ConnectionsForPools(manifest.Postgres.Parameters)
            - ParameterDefaults.Reserved(manifest.Postgres.Parameters)
            - ConnectionBudget.Direct;
        long proxied = manifest.HAProxy.MaxConnections / 2;
        if (stated.DefaultPoolSize is not null || (perPool * all <= free && perPool * pools <= proxied))
            return (size, reserve);
        int room = (int)Math.Max(1, Math.Min(free / all, proxied / pools));
        reserve = stated.ReservePoolSize ?? Math.Min(UsualReserve, room / 5);
        return (Math.Min(Usual, Math.Max(1, room - reserve)), reserve);
    }

    /// <summary>Adds the defaults of session pooling, which follow from PostgreSQL's limits.</summary>
    public static PgBouncerTopology WithSessionLimits(PgBouncerSettings stated, ClusterTopology topology)
    {
        PgBouncerTopology pool = topology.PgBouncer;
        int ofRole = new PoolerLimits(topology).OfAnyRole;
        // In the other modes, a client holds no server connection while it is idle, and an address can have thousands of clients.
        bool onlySessions =
            pool.PoolMode == PoolMode.Session && topology.Postgres.Roles.All(static r => r.PoolMode is null or PoolMode.Session);
        return pool with
        {
            SessionPoolSize = stated.DefaultPoolSize is null
                ? Math.Max(pool.DefaultPoolSize, Math.Min(ofRole, Math.Min(pool.MaxDatabaseConnections, pool.MaxClientConnections)))
                : null,
            MaxConnectionsPerSource =
                stated.MaxConnectionsPerSource is null && onlySessions
                    ? Math.Min(pool.MaxConnectionsPerSource, Math.Max(ClientPools.Usual, SourceLimits.Of(ofRole)))
                    : pool.MaxConnectionsPerSource,
        };
    }
}
