namespace HAPostgres.Images.Tests;

/// <summary>
/// Clients that name a schema in their connection string, as Npgsql's <c>Search Path</c> and JDBC's <c>currentSchema</c> do.
/// </summary>
public class ClientSchemaTests
{
    [LongTheory]
    [InlineData(18, "session")]
    [InlineData(18, "transaction")]
    [InlineData(17, "session", "unsupported startup parameter in options: search_path")]
    [InlineData(17, "transaction", "unsupported startup parameter in options: search_path")]
    public async Task They_get_the_rows_of_that_schema_or_are_refused(int version, string mode, string? refusal = null)
    {
        ClusterTopology topology = Example.Compile(
            $$"""
            { "name": "orders", "hosts": ["a", "b", "c"],
              "postgres": { "version": {{version}}, "roles": ["app"], "databases": [{ "name": "shop", "owner": "app" }] },
              "pgbouncer": { "poolMode": "{{mode}}", "defaultPoolSize": 1, "reservePoolSize": 0 } }
            """
        );
        string output = await PooledServer.Run(
            topology,
            """
            for schema in public first second; do
              own shop <<<"SET client_min_messages = error; CREATE SCHEMA IF NOT EXISTS $schema; GRANT USAGE ON SCHEMA $schema TO app;
                CREATE TABLE $schema.item AS SELECT 'of $schema' AS name; GRANT SELECT ON $schema.item TO app"
            done
            for schema in first second first; do
              ask shop "options='-c search_path=$schema'" <<<'SELECT name FROM item'
            done
            ask shop <<<'SELECT name FROM item'
            """
        );
        string[] lines = output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal("of public", lines[^1]);
        if (refusal is null)
            Assert.Equal(["of first", "of second", "of first"], lines[..^1]);
        else
            Assert.All(lines[..^1], line => Assert.Contains(refusal, line, StringComparison.Ordinal));
    }

    /// <summary>The name is not proven yet when the pooler looks up its password.</summary>
    [LongFact]
    public async Task The_schema_of_a_client_that_has_not_logged_in_reaches_no_server()
    {
        ClusterTopology topology = Example.Compile(
            """{ "name": "orders", "hosts": ["a", "b", "c"], "postgres": { "version": 18, "roles": ["app"] } }"""
        );
        string output = await PooledServer.Run(
            topology,
            """
            own postgres <<<"ALTER SYSTEM SET log_statement = 'all'; SELECT pg_reload_conf()" >/dev/null
            ask postgres "options='-c search_path=other' password=wrong" <<<'SELECT 1'
            grep -c user_lookup /tmp/log
            ! grep 'SET search_path=' /tmp/log
            """
        );
        Assert.Matches("authentication failed.*\n[1-9]", output);
    }
}
