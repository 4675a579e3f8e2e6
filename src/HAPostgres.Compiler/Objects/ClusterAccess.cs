using static HAPostgres.Objects.SqlText;

namespace HAPostgres.Objects;

/// <summary>Who may do what in every cluster, whatever its manifest says. One that an earlier release made may lack some of it.</summary>
internal static class ClusterAccess
{
    private const string Reserve = "pg_use_reserved_connections";

    /// <summary>The first version with <c>reserved_connections</c>.</summary>
    private const int ReserveSince = 16;

    public static IEnumerable<DeclaredItem> Of(ClusterTopology topology)
    {
        PostgresTopology postgres = topology.Postgres;
        string pooler = topology.PgBouncer.AuthUser;
        // All roles can connect to "postgres", the default database of many tools, but cannot create objects in it.
        foreach (string database in new[] { "postgres", postgres.MonitorUser })
            yield return new(
                new(ItemKey.Database, database, "temporary tables for every role"),
                "no",
                $"REVOKE TEMPORARY ON DATABASE {Name(database)} FROM PUBLIC;"
            );
        yield return new(
            new(ItemKey.Database, postgres.MonitorUser, "open to every role"),
            "no",
            $"REVOKE ALL ON DATABASE {Name(postgres.MonitorUser)} FROM PUBLIC;"
        );
        // A session in the template blocks every CREATE DATABASE.
        yield return new(
            new(ItemKey.Database, "template1", "open to every role"),
            "no",
            "REVOKE CONNECT, TEMPORARY ON DATABASE template1 FROM PUBLIC;"
        );
        if (postgres.Version < ReserveSince)
            yield break;
        // They still log in when roles of applications have taken every other connection. The pooler's inherits nothing else.
        foreach (string role in new[] { pooler, postgres.MonitorUser })
            yield return new(new(ItemKey.Role, role, "memberOf", Reserve), Reserve, $"GRANT {Reserve} TO {Name(role)} WITH INHERIT TRUE;");
    }
}
