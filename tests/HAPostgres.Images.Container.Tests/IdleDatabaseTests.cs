namespace HAPostgres.Images.Tests;

public class IdleDatabaseTests
{
    [LongFact]
    public async Task A_database_whose_only_client_logged_in_slowly_is_not_left_idle()
    {
        const string Manifest = """{ "name": "orders", "hosts": ["a", "b", "c"], "pgbouncer": { "minPoolSize": 0 } }""";
        string output = await PooledServer.Run(
            ManifestCompiler.Compile(new("cluster.hapg.json", Manifest)).Topology!,
            """
            within() { for _ in {1..150}; do if eval "$1"; then return; fi; sleep 0.2; done; echo "not true: $1"; exit 1; }
            within '[[ $(ask postgres <<<"SELECT 1") == 1 ]]'
            own postgres <<'SQL'
            ALTER FUNCTION pgbouncer.user_lookup RENAME TO fast_lookup;
            CREATE FUNCTION pgbouncer.user_lookup(text, OUT user_name text, OUT verifier text) LANGUAGE sql
              AS 'SELECT pg_sleep(2); SELECT user_name::text, verifier FROM pgbouncer.fast_lookup($1)';
            SQL
            { echo '\! touch /tmp/connected'; sleep 100; } | ask app &
            within '[[ -e /tmp/connected ]]'
            within 'ask pgbouncer user=pgbouncer <<<"SHOW DATABASES" | grep "^app|"'
            """
        );

        Assert.Contains("app|127.0.0.1", output, StringComparison.Ordinal);
    }
}
