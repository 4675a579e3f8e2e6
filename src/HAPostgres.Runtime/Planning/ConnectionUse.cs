namespace HAPostgres.Runtime.Planning;

/// <summary>How many client connections count toward one of PostgreSQL's connection limits.</summary>
/// <param name="Scope">"server", "role" or "database".</param>
/// <param name="Name">The role or the database; empty for the server.</param>
/// <param name="Reserved">The part of the limit that ordinary roles cannot use.</param>
internal sealed record ConnectionUse(string Scope, string Name, int Used, int Limit, int Reserved)
{
    /// <summary>One row for the server, and one for each role and database that has a limit and at least one connection.</summary>
    public const string Query = """
        WITH clients AS (SELECT usesysid, datid FROM pg_catalog.pg_stat_activity WHERE backend_type = 'client backend')
        SELECT 'server', '', count(*)::int, current_setting('max_connections')::int,
          current_setting('superuser_reserved_connections')::int + coalesce(current_setting('reserved_connections', true)::int, 0)
        FROM clients
        UNION ALL
        SELECT 'role', rolname::text, count(*)::int, rolconnlimit, 0
        FROM clients JOIN pg_catalog.pg_roles r ON r.oid = usesysid WHERE rolconnlimit > 0 AND NOT rolsuper GROUP BY rolname, rolconnlimit
        UNION ALL
        SELECT 'database', datname::text, count(*)::int, datconnlimit, 0
        FROM clients JOIN pg_catalog.pg_database d ON d.oid = datid WHERE datconnlimit > 0 GROUP BY datname, datconnlimit
        """;
}
