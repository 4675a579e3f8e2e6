namespace HAPostgres.Parameters;

/// <summary>The server module in the Patroni image that rejects session state on the connections that PgBouncer shares.</summary>
internal static class PoolingModule
{
    public const string Library = "hapostgres_pooling";

    /// <summary>The path in PostgreSQL's library directory. Every role may load the libraries in "plugins".</summary>
    public const string Path = $"plugins/{Library}";

    public static bool IsNeeded(ClusterTopology topology) =>
        topology.PgBouncer.PoolMode != PoolMode.Session
        || topology.Postgres.Roles.Any(static r => r.PoolMode is not (null or PoolMode.Session));
}
