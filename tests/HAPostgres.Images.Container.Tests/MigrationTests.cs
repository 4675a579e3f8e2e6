namespace HAPostgres.Images.Tests;

/// <summary>Prepared statements in transaction pooling, when a table's columns change.</summary>
public class MigrationTests
{
    /// <summary>
    /// RECONNECT alone would keep the clients: one that knows the old columns reads the new ones by them, and JDBC then gets 0 for 7.
    /// </summary>
    [LongFact]
    public async Task Statements_work_again_once_the_pooler_was_started_anew()
    {
        string output = await PooledServer.Run(
            Example.Compile(
                """
                { "name": "orders", "hosts": ["a", "b", "c"],
                  "postgres": { "roles": ["app"], "databases": [{ "name": "shop", "owner": "app" }] },
                  "pgbouncer": { "poolMode": "transaction", "defaultPoolSize": 1, "reservePoolSize": 0 } }
                """
            ),
            """
            own shop <<<'CREATE TABLE item AS SELECT 7 AS id; ALTER TABLE item OWNER TO app'
            echo 'SELECT * FROM item' >/tmp/select.sql
            program() {
              PGPASSWORD=secret PGSSLMODE=require pgbench --host=127.0.0.1 --port=6432 --username=app --no-vacuum --protocol=prepared \
                --transactions=1 --file=/tmp/select.sql shop 2>&1 | grep -o 'cached plan.*\|processed: 1.*'
            }
            until ask shop <<<'SELECT 1' | grep -qx 1; do sleep 0.1; done
            program
            mkfifo /tmp/queries
            ask shop </tmp/queries >/tmp/client &
            exec 3>/tmp/queries
            echo "SELECT 'a client of before';" >&3
            until grep -s 'a client' /tmp/client; do sleep 0.1; done

            own shop <<<'ALTER TABLE item ALTER id TYPE bigint'
            program
            program

            # As by SIGINT, with which Swarm ends it.
            psql -XAtq "$pool user=pgbouncer dbname=pgbouncer" -c 'SHUTDOWN WAIT_FOR_SERVERS'
            until ask shop <<<'SELECT 1' | grep -qx 1; do sleep 0.1; done
            echo "SELECT 'goes on';" >&3
            wait %1
            grep -o 'connection to server was lost' /tmp/client
            program
            """
        );

        Assert.Equal(
            [
                "processed: 1/1",
                "a client of before",
                "cached plan must not change result type",
                "cached plan must not change result type",
                "connection to server was lost",
                "processed: 1/1",
            ],
            output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
        );
    }
}
