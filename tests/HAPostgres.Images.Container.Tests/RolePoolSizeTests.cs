namespace HAPostgres.Images.Tests;

/// <summary>Roles whose pools have another size than those of the others.</summary>
public class RolePoolSizeTests
{
    [LongFact]
    public async Task Clients_wait_beyond_the_size_of_their_role_and_no_other_role_does()
    {
        // Four clients of each role, which stay. The reserve would come after a second.
        string output = await PooledServer.Run(
            Example.Compile(
                """
                { "name": "orders", "hosts": ["a", "b", "c"], "pgbouncer": { "reservePoolTimeout": "1s" },
                  "postgres": { "roles": ["app", { "name": "jobs", "poolSize": 2 }], "databases": [{ "name": "shop", "owner": "app",
                    "grants": [{ "role": "jobs" }] }] } }
                """
            ),
            """
            console() { psql -XAtq "$pool user=pgbouncer dbname=pgbouncer" -c "$1"; }
            sessions() { own shop <<<"SELECT usename, count(*) FROM pg_stat_activity WHERE usename IN ('app', 'jobs') GROUP BY 1 ORDER BY 1"; }
            until ask shop <<<'SELECT 1' | grep -qx 1; do sleep 0.1; done
            for i in 1 2 3 4; do
              for role in app jobs; do
                mkfifo /tmp/$role$i
                ask shop "user=$role" </tmp/$role$i >/tmp/$role$i.out &
                exec {client}>/tmp/$role$i
                echo "SELECT 'served';" >&$client
                [[ $role = app ]] || jobs+=("$client")
              done
            done
            served() { grep -ls served /tmp/"$1"?.out | wc -l; }
            # The fourth column from the end: seconds for which the first client has waited.
            waited() { console 'SHOW POOLS' | awk -F'|' '$1 == "shop" && $2 == "jobs" { print $(NF - 3) }'; }
            until (($(served jobs) == 4 || $(waited) >= 2)); do sleep 0.1; done
            until (($(served app) == 4 && $(served jobs) >= 2 || SECONDS > 120)); do sleep 0.1; done
            sessions
            served app
            # Who waited comes next.
            for client in "${jobs[@]}"; do
              echo '\q' >&$client
            done
            until (($(served jobs) == 4)); do sleep 0.1; done
            """
        );

        Assert.Equal("app|4\njobs|2\n4\n", output);
    }
}
