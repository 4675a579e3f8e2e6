using HAPostgres.Parameters;

namespace HAPostgres.Artifacts;

/// <summary>The connect_query settings of pgbouncer.ini, each with a leading space. PgBouncer ignores errors in these queries.</summary>
internal sealed class ConnectQueries(ClusterTopology topology)
{
    private const string EndInRecovery =
        "SELECT pg_catalog.pg_terminate_backend(pg_catalog.pg_backend_pid()) WHERE pg_catalog.pg_is_in_recovery()";

    public string Leader => Setting([.. RequireModule, EndInRecovery]);

    public string Replicas => Setting(RequireModule);

    /// <summary>An import's source does not have the module, and the error skips the remaining statements.</summary>
    public string Import => Setting([EndInRecovery, .. LoadModule]);

    /// <summary>A connection that cannot load the module ends, so that no client uses it.</summary>
    private string[] RequireModule =>
        LoadModule is [] ? [] : ["SET LOCAL exit_on_error = on", .. LoadModule, "SET LOCAL exit_on_error = off"];

    /// <summary>Names only roles that differ from the default mode, because a change of the file restarts the poolers.</summary>
    private string[] LoadModule
    {
        get
        {
            if (!PoolingModule.IsNeeded(topology))
                return [];
            bool sharedByDefault = topology.PgBouncer.PoolMode != PoolMode.Session;
            string others = string.Join(
                ',',
                topology.Postgres.Roles.Select(static r => r.Name).Where(r => topology.PoolModeOf(r) == PoolMode.Session == sharedByDefault)
            );
            string list = $"SET LOCAL {PoolingModule.Library}.{(sharedByDefault ? "except_roles" : "only_roles")} = '{others}'";
            string load = $"LOAD '$libdir/{PoolingModule.Path}'";
            return others == "" ? [load] : [list, load];
        }
    }

    private static string Setting(string[] statements) =>
        statements is [] ? "" : $" connect_query='{string.Join("; ", statements).Replace("'", "''", StringComparison.Ordinal)}'";
}
