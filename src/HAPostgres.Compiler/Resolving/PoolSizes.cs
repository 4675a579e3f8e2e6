using HAPostgres.Manifests;

namespace HAPostgres.Resolving;

/// <summary>Which pools there are, and how many server connections each has where the manifest does not say it.</summary>
internal static class PoolSizes
{
    private const int Usual = 20,
        UsualReserve = 5;

    /// <summary>Those of roles with a size of their own: one for each database that the role owns or has rights in.</summary>
    public static EquatableArray<RolePools> Stated(Manifest manifest, EquatableArray<DatabaseTopology> databases) =>
        (manifest.Postgres.Roles ?? [])
            .Where(static r => r.PoolSize is not null)
            .Select(r => new RolePools(
                r.Name!,
                r.PoolSize!.Value,
                Math.Max(1, databases.Count(d => d.Owner == r.Name || d.Grants.Any(g => g.Role == r.Name)))
                    * Names(manifest.PgBouncer.ReadPools)
            ))
            .ToEquatableArray();

    /// <summary>How many pools the manifest names: those, and one for the owner of each further database.</summary>
    public static int Known(EquatableArray<DatabaseTopology> databases, EquatableArray<RolePools> ofRoles, bool readPools) =>
        ofRoles.Sum(static p => p.Count) + (databases.Count(d => ofRoles.All(p => p.Role != d.Owner)) * Names(readPools));

    /// <summary>Under how many names the pooler has a database, each with pools of its own.</summary>
    public static int Names(bool readPools) => readPools ? 2 : 1;

    /// <summary>
    /// 20 and 5 in reserve. Where the manifest gives PostgreSQL or the proxy fewer connections than all such pools would open, they share
    /// what there is: a small max_connections is no mistake.
    /// </summary>
    /// <param name="manifest">The manifest.</param>
    /// <param name="poolers">How many there are.</param>
    /// <param name="pools">How many each has.</param>
    /// <param name="ofRoles">Those among them that have a size.</param>
    public static (int Size, int Reserve) Of(Manifest manifest, int poolers, int pools, EquatableArray<RolePools> ofRoles)
    {
        PgBouncerSettings stated = manifest.PgBouncer;
        int size = stated.DefaultPoolSize ?? Usual,
            reserve = stated.ReservePoolSize ?? UsualReserve;
        int cap = Math.Min(stated.MaxDatabaseConnections, stated.MaxUserConnections == 0 ? int.MaxValue : stated.MaxUserConnections);
        pools = Math.Max(0, pools - ofRoles.Sum(static p => p.Count));
        long taken = ofRoles.Sum(p => (long)p.Count * Math.Min(cap, p.Size));
        long perPool = Math.Min(cap, (long)size + reserve),
            all = Math.Max(1, (long)poolers * pools);
        long free =
            ParameterDefaults.MostConnections(manifest.Postgres.Parameters)
            - ParameterDefaults.Reserved(manifest.Postgres.Parameters)
            - ConnectionBudget.Direct
            - (poolers * taken);
        long proxied = (manifest.HAProxy.MaxConnections / 2) - taken;
        if (stated.DefaultPoolSize is not null || pools == 0 || (perPool * all <= free && perPool * pools <= proxied))
            return (size, reserve);
        int room = (int)Math.Max(1, Math.Min(free / all, proxied / pools));
        reserve = stated.ReservePoolSize ?? Math.Min(UsualReserve, room / 5);
        return (Math.Min(Usual, Math.Max(1, room - reserve)), reserve);
    }
}
