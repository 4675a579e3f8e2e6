namespace HAPostgres.Runtime.Planning;

/// <summary>Names each connection limit that a deployment lowers. Most limits are derived, so the manifest may not show it.</summary>
internal static class LoweredLimits
{
    public static IEnumerable<string> Notes(ClusterTopology topology, ClusterState basis) =>
        (
            from deployed in basis.DeployedTopologies
            from before in Limits(deployed, topology)
            join after in Limits(topology, topology) on before.Subject equals after.Subject
            where after.Connections < before.Connections
            select $"the connection limit {after.Subject} is lowered from {before.Connections} to {after.Connections}"
        ).Distinct();

    /// <param name="wanted">Only its roles and databases with their own limits are listed. The general limits cover the others.</param>
    private static IEnumerable<(string Subject, int Connections)> Limits(ClusterTopology topology, ClusterTopology wanted)
    {
        var budget = ConnectionBudget.Of(topology);
        PoolerLimits poolers = new(topology);
        (HAProxyTopology proxy, PgBouncerTopology pool) = (topology.HAProxy, topology.PgBouncer);
        return
        [
            ("of each member (max_connections)", budget.MaxConnections),
            ("of each role without a connectionLimit", budget.PerRole),
            ("of each proxy to the leader (haproxy.maxDirectConnections)", proxy.MaxDirectConnections),
            ("of each proxy to a replica (haproxy.maxDirectConnections)", proxy.MaxReplicaConnections),
            ("of one address on the leader's port (haproxy.maxConnectionsPerSource)", proxy.MaxConnectionsPerSource),
            ("of one address on the replicas' port (haproxy.maxConnectionsPerSource)", proxy.MaxReplicaConnectionsPerSource),
            ("of one address on the pooler's port (pgbouncer.maxConnectionsPerSource)", pool.MaxConnectionsPerSource),
            ("of each pooler for clients (pgbouncer.maxClientConnections)", pool.MaxClientConnections),
            ("of each pooler to the members", poolers.Total),
            ("of one role on each pooler", poolers.OfAnyRole),
            ("of one database on each pooler", Math.Min(pool.MaxDatabaseConnections, poolers.Total)),
            ("of each pool", pool.SizeIn(pool.PoolMode)),
            .. from role in topology.Postgres.Roles
            join own in wanted.Postgres.Roles.Where(static r => r.ConnectionLimit is not null) on role.Name equals own.Name
            select ($"of role {role.Name}", budget.LimitOf(role)),
            .. from role in topology.Postgres.Roles
            join own in wanted.Postgres.Roles on role.Name equals own.Name
            where own.PoolMode is not null || wanted.PgBouncer.PoolsOf(own.Name) is not null
            select ($"of each pool of role {role.Name}", pool.PoolsOf(role.Name)?.Size ?? pool.SizeIn(role.PoolMode ?? pool.PoolMode)),
            .. from database in topology.Postgres.Databases
            join own in wanted.Postgres.Databases.Where(static d => d.ConnectionLimit is not null) on database.Name equals own.Name
            select ($"of database {database.Name}", database.ConnectionLimit ?? budget.MaxConnections),
        ];
    }
}
