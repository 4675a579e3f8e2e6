namespace HAPostgres.Images.Tests;

/// <summary>The image's PgBouncer in front of a server with few connections. The pooler may open 12 of them.</summary>
public class PoolerLimitTests
{
    private const string Helpers = """
        die() { echo "FAILED: $*"; console 'SHOW POOLS'; console 'SHOW USERS'; grep FATAL /tmp/log | tail -n 5; exit 1; }
        within() { local end=$((SECONDS + 60)); until "$@"; do ((SECONDS < end)) || die "$@"; sleep 0.1; done; }
        console() { psql -XAtq "$pool user=pgbouncer dbname=pgbouncer" -c "$1"; }
        create() { for name; do echo "CREATE DATABASE $name OWNER app;"; done | own postgres; }
        # session NAME ROLE DATABASE [STATEMENT]: a client that stays connected until "leave NAME".
        session() {
          { echo "${4-SELECT 'served';}"; until [[ -e /tmp/leave-$1 ]]; do sleep 0.5; done; } | ask "$3" "user=$2" >>"/tmp/$1.out" &
        }
        leave() { touch "/tmp/leave-$1"; }
        served() { [[ $(grep -cs '^served' "/tmp/$1.out") == "$2" ]]; }
        # The server connections of all roles except the one that runs auth_query.
        held() { console 'SHOW USERS' | awk -F'|' '$1 != "pgbouncer" { sum += $6 } END { print sum }'; }
        holds() { (($(held) >= $1)); }
        waiting() { [[ $(console 'SHOW POOLS' | awk -F'|' '{ sum += $4 } END { print sum }') == "$1" ]]; }
        ready() { [[ $(ask postgres <<<'SELECT 1') == 1 ]]; }
        within ready

        """;

    [LongFact]
    public async Task Idle_tenants_yield_to_busy_tenants_and_a_direct_login_succeeds() =>
        Assert.Equal(
            "served 48\ndirect\n",
            await Run(
                """
                "pgbouncer": { "hosts": ["a"], "defaultPoolSize": 6, "reservePoolSize": 0, "minPoolSize": 4, "expectedPools": 2 },
                "postgres": { "parameters": { "max_connections": 40 }, "roles": [{ "name": "app", "createDatabase": true }] }
                """,
                """
                create tenant{1..16}
                # Without a limit, minPoolSize opens 64 connections for these clients.
                for i in {1..16}; do session idle app "tenant$i" '\echo served'; done
                within served idle 16
                for i in {1..48}; do
                  ask "tenant$((i % 16 + 1))" <<<"SELECT 'served' FROM pg_sleep(0.2)" >>/tmp/busy.out &
                  busy+=($!)
                done
                until [[ $(wc -l </tmp/busy.out) -ge 48 ]]; do
                  ! holds 13 || die "more than 12 server connections"
                  sleep 0.1
                done
                wait "${busy[@]}"
                ! grep -v '^served$' /tmp/busy.out || die "a busy client got an error"
                sort /tmp/busy.out | uniq -c | awk '{ print $2, $1 }'
                psql -XAtq "host=127.0.0.1 user=app dbname=tenant1" -c "SELECT 'direct'"
                """
            )
        );

    [LongFact]
    public async Task Roles_borrow_unused_connections_and_stay_within_the_total() =>
        Assert.Equal(
            "12\n",
            await Run(
                """
                "pgbouncer": { "hosts": ["a"], "defaultPoolSize": 12, "reservePoolSize": 0 },
                "postgres": { "parameters": { "max_connections": 40 }, "roles": [{ "name": "app", "connectionLimit": 22 },
                  { "name": "jobs", "connectionLimit": 22 }, { "name": "reports", "connectionLimit": 22 }] }
                """,
                """
                # An equal share is 4. The other two roles keep one connection each.
                for i in {1..12}; do session app app postgres; done
                within served app 10
                for role in jobs reports; do session other $role postgres; done
                within served other 2
                within waiting 2
                held
                # Undeclared roles share the same total. The second name is not a valid key in pgbouncer.ini.
                guests=(guest guest@example.com)
                for role in "${guests[@]}"; do own postgres <<<"CREATE ROLE \"$role\" LOGIN PASSWORD 'secret'"; done
                leave app
                within served app 12
                for i in {1..12}; do session guest "${guests[i % 2]}" postgres; done
                within served guest 9
                within waiting 3
                ! holds 13 || die "more than 12 server connections"
                """
            )
        );

    [LongFact]
    public async Task A_tenant_is_served_while_other_tenants_keep_every_connection_busy() =>
        Assert.Equal(
            "served\n",
            await Run(
                """
                "pgbouncer": { "hosts": ["a"], "poolMode": "transaction", "defaultPoolSize": 6, "reservePoolSize": 0, "expectedPools": 2,
                  "queryWaitTimeout": "1min" },
                "postgres": { "parameters": { "max_connections": 40 }, "roles": [{ "name": "app", "createDatabase": true }] }
                """,
                """
                create first second third
                for database in first second; do
                  for i in {1..10}; do yes 'SELECT pg_sleep(0.2);' | ask $database >>/tmp/busy.out & done
                done
                within waiting 8
                ask third <<<"SELECT 'served'"
                ! grep . /tmp/busy.out || die "a busy client got an error"
                """
            )
        );

    [LongFact]
    public async Task Shrinking_a_pool_during_a_server_login_rejects_no_client() =>
        Assert.Equal(
            "served\nserved\n",
            await Run(
                """
                "pgbouncer": { "hosts": ["a"], "defaultPoolSize": 12, "reservePoolSize": 0, "expectedPools": 1, "minPoolSize": 0,
                  "serverConnectTimeout": "1min" },
                "postgres": { "parameters": { "max_connections": 40 }, "roles": [{ "name": "app", "createDatabase": true }] }
                """,
                """
                capped() { console 'SHOW USERS' | grep -qE '^app[|] *6[|]'; }
                answered_or_waiting() { [[ -s /tmp/last.out ]] || { served late 1 && waiting 1; }; }
                logging_in() { console 'SHOW SERVERS' | grep -q '|first|.*|new|'; }
                create first second
                # This client logs in now, and sends its query after the pool has shrunk.
                { echo '\echo served'; until [[ -e /tmp/query ]]; do sleep 0.1; done; echo "SELECT 'served' \g /tmp/last.out"; } |
                  psql -XAtq "$pool dbname=first" >/tmp/idle.out 2>>/tmp/last.out &
                within served idle 1
                for i in {1..11}; do session early app first; done
                within served early 11
                own first <<'SQL'
                CREATE FUNCTION delay() RETURNS event_trigger LANGUAGE plpgsql SECURITY DEFINER
                  AS $$ BEGIN WHILE pg_stat_file('/tmp/open', true) IS NULL LOOP PERFORM pg_sleep(0.1); END LOOP; END $$;
                CREATE EVENT TRIGGER delay ON login EXECUTE FUNCTION delay();
                SQL
                session late app first
                within logging_in
                for i in {1..6}; do session other app second; done
                within capped
                leave early
                within served other 6
                touch /tmp/query
                within answered_or_waiting
                touch /tmp/open
                within served late 1
                within test -s /tmp/last.out
                cat /tmp/late.out /tmp/last.out
                """
            )
        );

    [LongFact]
    public async Task Clients_wait_at_the_connection_limit_of_a_role_or_a_database_and_doctor_reads_it() =>
        Assert.Equal(
            "database|small|3|3|0\nrole|jobs|2|2|0\n",
            await Run(
                """
                "pgbouncer": { "hosts": ["a"], "defaultPoolSize": 6, "reservePoolSize": 0, "expectedPools": 2 },
                "postgres": { "parameters": { "max_connections": 40 }, "roles": ["app", { "name": "jobs", "connectionLimit": 2 }],
                  "databases": [{ "name": "small", "owner": "app", "connectionLimit": 3 }] }
                """,
                $$"""
                for i in {1..4}; do session role jobs postgres; session database app small; done
                within served role 2
                within served database 3
                within waiting 3
                psql -XAtq "host=127.0.0.1 user=hapostgres" -c "{{ConnectionsQuery}}" | grep -E 'small|jobs' | sort
                leave role
                leave database
                within served role 4
                within served database 4
                """
            )
        );

    private static string ConnectionsQuery =>
        File.ReadAllText(Path.Combine(Example.Root, "images/agent/hapg_agent/postgres/activity.py")).Split("'''")[1];

    [Fact]
    public Task Shares_are_divided_as_specified() => PoolerScripts.Test("test_connection_shares.py");

    [LongTheory]
    [InlineData("follow-leader", "follow_leader.main = lambda *_: signal.pause()")]
    [InlineData("share-connections", "share_connections.Governor.run = lambda _: 1 / 0")]
    public async Task The_health_check_fails_if_a_program_next_to_PgBouncer_cannot_run(string program, string fault)
    {
        Dictionary<string, string> files = Certificates.Files(Example.Topology);
        files["/etc/pgbouncer/pgbouncer.ini"] = Example.Text("pgbouncer/pgbouncer.ini");
        files["/run/secrets/pgbouncer_password"] = "secret";
        files["/faults/sitecustomize.py"] = $"import signal\nfrom hapg_agent.pooler import follow_leader, share_connections\n{fault}\n";
        (int code, string output) = await ToolImage.Run(
            $"hapostgres/pgbouncer:{ProductVersion.Text}",
            $$"""
            PYTHONPATH=/faults entrypoint 2>/dev/null &
            for try in {1..300}; do
              said=$(healthcheck 2>&1) && exit 1
              [[ $said != *"{{program}} is not running"* ]] || ! compgen -G '/run/pgbouncer/*.alive' || exit 0
              sleep 0.1
            done
            exit 2
            """,
            files,
            "--env",
            PooledServer.TotalOf(Example.Topology)
        );
        Assert.True(code == 0, $"exit code {code}: {output}");
    }

    private static Task<string> Run(string settings, string script)
    {
        ClusterTopology topology = Example.Compile($$"""{ "name": "orders", "hosts": ["a", "b", "c"], {{settings}} }""");
        Assert.Equal(12, new PoolerLimits(topology).Total);
        return PooledServer.Run(topology, $"{Helpers}{script}\n! grep -E 'connection slots|too many' /tmp/log");
    }
}
