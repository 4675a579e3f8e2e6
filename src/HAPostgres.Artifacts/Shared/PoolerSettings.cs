using static System.FormattableString;

namespace HAPostgres.Artifacts.Shared;

/// <summary>
/// PgBouncer's settings for single roles and databases. A change of pgbouncer.ini restarts the poolers, so most of these settings are in
/// Patroni's dynamic configuration instead. The poolers read them from there (pool_entries.py).
/// </summary>
internal sealed class PoolerSettings(ClusterTopology topology)
{
    private readonly PoolerLimits _limits = new(topology);

    /// <summary>The lines of the file's section [users]: the role that runs auth_query, and each role with another pool mode.</summary>
    public string[] Users =>
        [
            Invariant($"{Pool.AuthUser} = {Size(PoolerLimits.Lookups)} max_user_connections={PoolerLimits.Lookups}"),
            .. Logins.Where(HasOtherMode).Select(r => $"{r.Name} = {Of(r)}"),
        ];

    /// <summary>The further entries of [users].</summary>
    public IEnumerable<(string Name, string Settings)> DynamicUsers =>
        from role in Logins
        where !HasOtherMode(role) && (role.ConnectionLimit is not null || Pool.PoolsOf(role.Name) is not null)
        select (role.Name, Of(role));

    /// <summary>The further entries of [databases]. Each extends a route in the file. An entry with a dbname is a read pool.</summary>
    public IEnumerable<(string Name, string Settings)> DynamicDatabases
    {
        get
        {
            foreach (DatabaseTopology database in topology.Postgres.Databases)
            {
                string limit = _limits.Of(database) is int most ? Invariant($"max_db_connections={most}") : "";
                if (limit.Length > 0)
                    yield return (database.Name, limit);
                if (Pool.ReadPools)
                    yield return (database.Name + PgBouncerTopology.ReadSuffix, $"dbname={database.Name} {limit}".TrimEnd());
            }
        }
    }

    /// <summary>The databases that the poolers reach through the import service.</summary>
    public string[] Imports =>
        [.. topology.Postgres.Databases.Select(static d => d.Name).Where(n => topology.ImportFrom?.Includes(n) == true)];

    public int DefaultPoolSize => Pool.SizeIn(Pool.PoolMode);

    public int MaxUserConnections => _limits.OfAnyRole;

    private PgBouncerTopology Pool => topology.PgBouncer;

    private IEnumerable<RoleTopology> Logins => topology.Postgres.Roles.Where(static r => r.HasPassword);

    private bool HasOtherMode(RoleTopology role) => role.PoolMode is { } mode && mode != Pool.PoolMode;

    private string Of(RoleTopology role)
    {
        PoolMode mode = role.PoolMode ?? Pool.PoolMode;
        string?[] settings =
        [
            HasOtherMode(role) ? $"pool_mode={mode.ToString().ToLowerInvariant()}" : null,
            Pool.PoolsOf(role.Name) is { } own ? Size(own.Size)
            : Pool.SizeIn(mode) != DefaultPoolSize ? Invariant($"pool_size={Pool.SizeIn(mode)}")
            : null,
            Invariant($"max_user_connections={_limits.Of(role)}"),
        ];
        return string.Join(" ", settings.OfType<string>());
    }

    private static string Size(int size) => Invariant($"pool_size={size} reserve_pool_size=0");
}
