using HAPostgres.Objects;

namespace HAPostgres.Runtime.Postgres;

/// <summary>
/// SQL for the agent's declared.py, which applies it to a restored or temporary server without reading its catalogs first.
/// </summary>
/// <param name="Database">The database in which it runs; null for any.</param>
internal sealed record DeclaredChange(string? Database, string Sql)
{
    /// <summary>Creates the declared roles, without their passwords.</summary>
    public static IEnumerable<DeclaredChange> Roles(ClusterTopology topology) =>
        topology.Postgres.Roles.Select(static r => new DeclaredChange(null, $"CREATE ROLE {SqlText.Name(r.Name)}"));

    public static IEnumerable<DeclaredChange> Setting(ClusterTopology topology, Func<ItemKey, bool> selects) =>
        DeclaredItems.Of(topology).Where(i => selects(i.Key)).Select(static i => new DeclaredChange(i.Database, i.Set));

    public static IEnumerable<DeclaredChange> Revoking(ClusterTopology topology, IEnumerable<ClusterTopology> former) =>
        ObjectSteps.Removed(topology, former).Select(static i => new DeclaredChange(i.Database, i.Unset!));
}
