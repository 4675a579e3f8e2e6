using HAPostgres.Artifacts.Stack;
using static System.FormattableString;

namespace HAPostgres.Artifacts;

/// <summary>The settings of pgbouncer.ini that differ between roles or between databases.</summary>
internal sealed class PoolerSettings(ClusterTopology topology)
{
    private readonly PoolerLimits _limits = new(topology);

    /// <summary>
    /// The lines of the section [users]: the role that runs auth_query, and each role with settings for the pooler. Other roles are
    /// omitted, because a change of the file restarts the poolers.
    /// </summary>
    public string[] Users =>
        [
            Invariant($"{topology.PgBouncer.AuthUser} = {Size(PoolerLimits.Lookups)} max_user_connections={PoolerLimits.Lookups}"),
            .. from role in topology.Postgres.Roles
            where role.HasPassword
            where
                role.PoolMode is not null || role.ConnectionLimit is not null || topology.PgBouncer.RolePools.Any(p => p.Role == role.Name)
            select $"{role.Name} = {string.Join(" ", Of(role))}",
        ];

    /// <summary>For each declared database, in order: the setting that limits its server connections, or an empty string.</summary>
    public string[] Databases =>
        [.. topology.Postgres.Databases.Select(d => _limits.Of(d) is int limit ? Invariant($" max_db_connections={limit}") : "")];

    /// <summary>For each declared database, in order: the host name for an imported database, or an empty string.</summary>
    public string[] Imports =>
        [
            .. topology.Postgres.Databases.Select(d =>
                topology.ImportFrom?.Includes(d.Name) == true ? PgBouncerService.ImportName(topology) : ""
            ),
        ];

    public int MaxUserConnections => _limits.OfAnyRole;

    private IEnumerable<string> Of(RoleTopology role)
    {
        if (role.PoolMode is { } mode)
            yield return $"pool_mode={mode.ToString().ToLowerInvariant()}";
        if (topology.PgBouncer.RolePools.FirstOrDefault(p => p.Role == role.Name) is { } own)
            yield return Size(own.Size);
        yield return Invariant($"max_user_connections={_limits.Of(role)}");
    }

    private static string Size(int size) => Invariant($"pool_size={size} reserve_pool_size=0");
}
