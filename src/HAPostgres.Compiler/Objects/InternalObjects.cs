using static HAPostgres.Objects.SqlText;

namespace HAPostgres.Objects;

/// <summary>
/// The objects that replication, pooling and monitoring need. The bootstrap creates them, and a deployment restores them before any other
/// change. hapg_agent/postgres/internal.py reads them.
/// </summary>
internal static class InternalObjects
{
    private const string Postgres = "postgres";

    private static readonly string[] s_rewindFunctions =
    [
        "pg_ls_dir(text,boolean,boolean)",
        "pg_stat_file(text,boolean)",
        "pg_read_binary_file(text)",
        "pg_read_binary_file(text,bigint,bigint,boolean)",
    ];

    public static IEnumerable<DeclaredItem> Of(ClusterTopology topology)
    {
        (string pooler, string monitor, string rewind) = (
            topology.PgBouncer.AuthUser,
            topology.Postgres.MonitorUser,
            topology.Postgres.RewindUser
        );
        return
        [
            .. Role(topology.Postgres.ReplicationUser, "replication_password", replicates: true),
            .. Role(rewind, "rewind_password"),
            .. Role(pooler, "pgbouncer_password", inherits: false),
            .. Role(monitor, "monitor_password"),
            new(
                new(ItemKey.Role, monitor, "memberOf", "pg_monitor"),
                "pg_monitor",
                $"GRANT pg_monitor TO {Name(monitor)}{(topology.Postgres.Version < 16 ? "" : " WITH INHERIT TRUE")};"
            ),
            // At the bootstrap, initdb has already created it.
            new(
                new(ItemKey.Database, Postgres, ""),
                "",
                @"SELECT 'CREATE DATABASE postgres' WHERE NOT EXISTS (SELECT FROM pg_database WHERE datname = 'postgres') \gexec"
            ),
            Connections(Postgres, ""),
            new(new(ItemKey.Database, monitor, ""), "", $"CREATE DATABASE {Name(monitor)} OWNER {Name(monitor)};"),
            new(new(ItemKey.Database, monitor, "owner"), monitor, $"ALTER DATABASE {Name(monitor)} OWNER TO {Name(monitor)};")
            {
                IsMadeWithIt = true,
            },
            Connections(monitor, $"\nGRANT CONNECT ON DATABASE {Name(monitor)} TO {Name(monitor)};"),
            .. new[] { pooler, rewind }.Select(static role => Privilege(role, "CONNECT", "DATABASE", Postgres)),
            .. s_rewindFunctions.Select(function => Privilege(rewind, "EXECUTE", "FUNCTION", function)),
            Lookup(Name(pooler), rewind),
        ];
    }

    private static IEnumerable<DeclaredItem> Role(string role, string secret, bool inherits = true, bool replicates = false)
    {
        string attributes = $"LOGIN{(inherits ? "" : " NOINHERIT")}{(replicates ? " REPLICATION" : "")}",
            defaults = $"{(inherits ? "INHERIT " : "")}{(replicates ? "" : "NOREPLICATION ")}NOSUPERUSER NOCREATEDB NOCREATEROLE";
        yield return new(new(ItemKey.Role, role, ""), "", WithPassword($"CREATE ROLE {Name(role)} {attributes}", secret));
        yield return new(
            new(ItemKey.Role, role, "attributes"),
            attributes,
            $"ALTER ROLE {Name(role)} {attributes} {defaults} NOBYPASSRLS CONNECTION LIMIT -1 VALID UNTIL 'infinity';"
        )
        {
            IsMadeWithIt = true,
        };
    }

    private static DeclaredItem Connections(string database, string grant) =>
        new(
            new(ItemKey.Database, database, "connections"),
            "allowed",
            $"ALTER DATABASE {Name(database)} ALLOW_CONNECTIONS true CONNECTION LIMIT -1;{grant}"
        )
        {
            IsMadeWithIt = true,
        };

    private static DeclaredItem Privilege(string role, string privilege, string kind, string name) =>
        new(new(ItemKey.Role, role, "privileges", name), privilege, $"GRANT {privilege} ON {kind} {name} TO {Name(role)};")
        {
            Database = Postgres,
        };

    /// <summary>
    /// Returns password verifiers to the pooler. Superusers, replication roles and the rewind role cannot log in through it. The body is
    /// part of the key, so that a changed function is replaced.
    /// </summary>
    private static DeclaredItem Lookup(string pooler, string rewind)
    {
        string body = $"""
              SELECT rolname::text, rolpassword
              FROM pg_authid
              WHERE rolname = asked AND rolcanlogin AND NOT rolsuper AND NOT rolreplication
                AND rolname <> {Literal(rewind)}
                AND (rolvaliduntil IS NULL OR rolvaliduntil > now())
            """;
        string create = $"""
            BEGIN;
            CREATE SCHEMA IF NOT EXISTS pgbouncer;
            GRANT USAGE ON SCHEMA pgbouncer TO {pooler};
            DROP FUNCTION IF EXISTS pgbouncer.user_lookup(text);
            CREATE FUNCTION pgbouncer.user_lookup(asked text)
            RETURNS TABLE (user_name text, verifier text)
            LANGUAGE sql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp
            AS $$
            {body}
            $$;
            REVOKE ALL ON FUNCTION pgbouncer.user_lookup(text) FROM PUBLIC;
            GRANT EXECUTE ON FUNCTION pgbouncer.user_lookup(text) TO {pooler};
            COMMIT;
            """;
        return new(new(ItemKey.Database, Postgres, "function pgbouncer.user_lookup", string.Concat(body.Split())), "", create)
        {
            Database = Postgres,
        };
    }
}
