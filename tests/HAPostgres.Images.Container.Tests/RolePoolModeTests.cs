namespace HAPostgres.Images.Tests;

/// <summary>Roles that keep their sessions in a pool that gives one to each transaction.</summary>
public class RolePoolModeTests
{
    [LongFact]
    public async Task A_role_keeps_its_connection_for_as_long_as_its_own_mode_says()
    {
        string output = await PooledServer.Run(
            Example.Compile(
                """
                { "name": "orders", "hosts": ["a", "b", "c"], "pgbouncer": { "poolMode": "transaction" },
                  "postgres": { "roles": ["app", { "name": "jobs", "poolMode": "session" }], "databases": [{ "name": "shop", "owner": "app",
                    "grants": [{ "role": "jobs" }] }] } }
                """
            ),
            """
            until ask shop <<<'SELECT 1' | grep -qx 1; do sleep 0.1; done
            for role in app jobs; do
              mkfifo /tmp/$role
              ask shop "user=$role" </tmp/$role >/tmp/$role.out &
              exec {client}>/tmp/$role
              echo "SELECT 'connected';" >&$client
              until grep -qs connected /tmp/$role.out; do sleep 0.1; done
            done
            sleep 0.5
            psql -XAtq "$pool user=pgbouncer dbname=pgbouncer" -c 'SHOW SERVERS' | cut -d'|' -f2,3,5 | grep shop | sort
            """
        );

        Assert.Equal("app|shop|idle\njobs|shop|active\n", output);
    }
}
