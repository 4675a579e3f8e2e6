using HAPostgres.Objects;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Workflows.Restore;

namespace HAPostgres.Images.Tests;

/// <summary>A restore to a time before passwords were changed and access was removed.</summary>
public class RestoredAccessTests
{
    [LongTheory]
    [InlineData(15)]
    [InlineData(17)]
    [InlineData(18)]
    public async Task A_restore_keeps_the_current_passwords_logins_and_memberships(int version)
    {
        ClusterTopology before = Topology(
                """{ "name": "app", "memberOf": ["pg_read_all_data"] }, { "name": "gone", "memberOf": ["pg_read_all_data"] }""",
                """["gone"]"""
            ),
            deployed = Topology("""{ "name": "app", "connectionLimit": 7 }, "later" """, "[]");
        var revocations = ObjectSteps.Removed(deployed, [before]).Select(static i => new Revocation(i.Key, IsPending: false));
        DeclaredChange[] changes = RestoredAccess.Of(deployed, Revocations.Declaring(deployed, revocations)).Changes;

        string output = await BackupContainer.Run(
            version,
            $$$"""
            stop; listen; up
            sql "CREATE ROLE app LOGIN PASSWORD 'leaked' IN ROLE pg_read_all_data; CREATE ROLE gone LOGIN PASSWORD 'gone' IN ROLE pg_read_all_data;
              CREATE ROLE manual LOGIN BYPASSRLS PASSWORD 'leaked' IN ROLE pg_monitor, pg_signal_backend; CREATE ROLE dropped LOGIN PASSWORD 'dropped';
              CREATE ROLE unchanged LOGIN PASSWORD 'unchanged'"
            sql 'CREATE DATABASE shop OWNER app'
            psql -XAtq shop -c 'CREATE TABLE orders (); GRANT SELECT ON orders TO gone; GRANT CONNECT ON DATABASE shop TO gone'
            mistake
            sql "ALTER ROLE manual NOBYPASSRLS PASSWORD 'rotated'; REVOKE pg_signal_backend FROM manual; DROP ROLE dropped"
            within 30 archived || die "not archived"
            {{{AgentScript.Call(new RestoredAccess.Record("1"))}}} >/tmp/record.log 2>&1 || die "no record"
            stop
            ACCESS='"changes": {{{AgentScript.Json(changes)}}}, "passwords": {"app": "monitor_password", "later": "monitor_password"}' \
              restore 1 time "$target" >/tmp/restore.log 2>&1 || die "no restore"
            grep -o '"removed_access": [^]]*]' /tmp/restore.log
            printf 'local all postgres trust\nlocal all all scram-sha-256\n' >/var/lib/postgresql/data/pg_hba.conf
            up
            for login in app:leaked app:secret later:secret gone:gone manual:leaked manual:rotated dropped:dropped unchanged:unchanged; do
              ! PGUSER=${login%:*} PGPASSWORD=${login#*:} psql -XAtq postgres -c '' 2>/dev/null || echo "login $login"
            done
            sql "SELECT format('%s in %s', member::regrole, roleid::regrole) FROM pg_auth_members WHERE member >= 16384"
            sql "SELECT format('limit %s', rolconnlimit) FROM pg_roles WHERE rolname = 'app'"
            psql -XAtq shop -c "SELECT has_table_privilege('gone', 'orders', 'SELECT'), has_database_privilege('gone', 'shop', 'CONNECT')"
            [[ ! -e /var/lib/postgresql/.hapostgres.roles ]] || die "the record remains"
            echo done
            """
        );

        Assert.Equal(
            """
            "removed_access": ["BYPASSRLS of manual", "LOGIN of dropped", "manual in pg_signal_backend"]
            login app:secret
            login later:secret
            login manual:rotated
            login unchanged:unchanged
            manual in pg_monitor
            limit 7
            f|f
            done
            """,
            output.Trim()
        );
    }

    private static ClusterTopology Topology(string roles, string grants) =>
        Example.Compile(
            $$"""
            {
              "name": "orders",
              "hosts": ["a", "b", "c"],
              "postgres": { "roles": [{{roles}}], "databases": [{ "name": "shop", "owner": "app", "grants": {{grants}} }] }
            }
            """
        );
}
