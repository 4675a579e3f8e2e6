namespace HAPostgres;

/// <summary>The limits that each pooler enforces on its server connections, whatever databases and roles its clients use.</summary>
internal sealed class PoolerLimits(ClusterTopology topology)
{
    /// <summary>Server connections of one pooler for <c>auth_query</c>. They are not part of <see cref="Total"/>.</summary>
    public const int Lookups = 2;

    /// <summary>Connections that the pools leave for direct clients if they grow beyond <see cref="ConnectionBudget.Pooled"/>.</summary>
    private const int KeptForDirectClients = 30;

    /// <summary>Connections that the pools leave of a connection limit that the manifest sets for a role.</summary>
    private const int KeptOfRole = 10;

    private readonly ConnectionBudget _budget = ConnectionBudget.Of(topology);

    private int Poolers => Math.Max(1, topology.PgBouncer.Hosts.Count);

    /// <summary>Server connections of all roles together: the expected pools, plus those that direct clients can spare.</summary>
    public int Total
    {
        get
        {
            int direct = topology.HAProxy.MaxDirectConnections;
            // By default the proxies may use every connection outside the expected pools. A lower limit is kept in full.
            int kept = Math.Max(KeptForDirectClients, direct < _budget.UnpooledPerProxy ? direct * _budget.Proxies : _budget.Unpooled / 4);
            int spare = Math.Max(0, _budget.Unpooled - kept - (Poolers * Lookups));
            // Applies only if HAPG4001 or HAPG4029 reports the expected pools: each proxy keeps one connection.
            int most = _budget.MaxConnections - _budget.Reserved - ConnectionBudget.Patroni - _budget.Proxies - (Poolers * Lookups);
            return Math.Max(1, Math.Min(_budget.Pooled + spare, most) / Poolers);
        }
    }

    /// <summary>Server connections of a role without a configured connection limit, whether or not the manifest declares it.</summary>
    public int OfAnyRole => OfRole(_budget.PerRole, _budget.Pooled, _budget.PerRole / 5);

    /// <summary>Server connections of a declared role. All poolers together stay within the role's connection limit.</summary>
    public int Of(RoleTopology role) =>
        role.ConnectionLimit is int limit
            ? OfRole(limit, Poolers * topology.PgBouncer.PoolConnectionsOf(role.Name), KeptOfRole)
            : OfAnyRole;

    /// <param name="pooled">The pools for which the limit was sized. They have priority over the role's direct connections.</param>
    /// <param name="kept">The connections that the pools otherwise leave, so that the role can connect directly.</param>
    private int OfRole(int limit, int pooled, int kept)
    {
        int most = topology.PgBouncer.MaxUserConnections is > 0 and int stated ? Math.Min(stated, Total) : Total;
        return Math.Min(most, Share(Math.Max(limit - kept, Math.Min(limit, pooled))));
    }

    /// <summary>A database's share of its connection limit, or null if <c>maxDatabaseConnections</c> is stricter.</summary>
    public int? Of(DatabaseTopology database) =>
        database.ConnectionLimit is int limit && Share(limit) < topology.PgBouncer.MaxDatabaseConnections ? Share(limit) : null;

    /// <summary>At least 1, because PgBouncer reads 0 as unlimited.</summary>
    private int Share(int limit) => Math.Max(1, limit / Poolers);
}
