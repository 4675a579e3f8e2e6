namespace HAPostgres.Runtime.Postgres;

/// <summary>A role, and the secret that it logs in with.</summary>
/// <param name="Target">The secret's file below /run/secrets.</param>
internal sealed record RolePassword(string Role, string Target)
{
    /// <summary>Those that the cluster's own programs log in with.</summary>
    public static IReadOnlyList<RolePassword> Own(ClusterTopology topology) =>
        [
            new(topology.Postgres.Superuser, "superuser_password"),
            new(topology.Postgres.ReplicationUser, "replication_password"),
            new(topology.Postgres.RewindUser, "rewind_password"),
            new(topology.Postgres.MonitorUser, "monitor_password"),
            new(topology.PgBouncer.AuthUser, "pgbouncer_password"),
        ];

    public static IReadOnlyList<RolePassword> All(ClusterTopology topology) =>
        [
            .. Own(topology),
            .. topology.Postgres.Roles.Where(static r => r.HasPassword).Select(static r => new RolePassword(r.Name, r.PasswordTarget)),
        ];

    /// <summary>The targets by role, as jobs take them.</summary>
    public static Dictionary<string, string> ByRole(IEnumerable<RolePassword> roles) =>
        roles.ToDictionary(static r => r.Role, static r => r.Target);
}
