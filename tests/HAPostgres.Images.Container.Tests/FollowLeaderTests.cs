using static HAPostgres.Images.Tests.PoolerWithTwoServers;

namespace HAPostgres.Images.Tests;

public class FollowLeaderTests
{
    [Fact]
    public Task A_client_of_a_new_pooler_waits_for_the_first_leader() =>
        Run(
            """
            wait "$early"
            [[ $(</tmp/early.log) == 127.0.0.2 ]] || die "a client was rejected"
            echo done
            """
        );

    [Fact]
    public Task The_pooler_follows_a_new_leader_while_the_former_one_still_passes_its_check() =>
        Run(
            """
            leads "a b"
            within answers 127.0.0.3 || die "the pooler stays with the former leader: $(ask)"
            echo done
            """
        );

    /// <summary>The pooler has two connections for lookups. Each is opened, frozen, and then used for a login.</summary>
    [Fact]
    public Task Password_lookups_on_a_frozen_leader_do_not_block_the_logins_after_the_failover() =>
        Run(
            """
            backends="SELECT pid FROM pg_stat_activity WHERE usename = 'pgbouncer'"
            for connection in 1 2; do
              PGCONNECT_TIMEOUT=5 ask >/dev/null
              kill -STOP $(PGPASSWORD=postgres psql -XAtq "host=127.0.0.2 user=postgres" -c "$backends") || die "no connection for lookups"
              ask >/dev/null &
              sleep 0.5
            done
            leads b
            PGCONNECT_TIMEOUT=5 within answers 127.0.0.3 || die "no login succeeds"
            echo done
            """,
            "client_login_timeout = 600"
        );

    /// <summary>A frozen leader: its sessions end, clients wait for the next one, and none is refused for what was before.</summary>
    [LongFact]
    public Task Sessions_of_a_frozen_leader_end_and_clients_wait_for_the_next_one() =>
        Run(
            """
            # A pool that is in use, one that waits for a query, and one that is used first after the failover.
            psql -XAtq "$pool dbname=odoo" -c 'SELECT pg_sleep(600)' >/tmp/session.log 2>&1 &
            session=$!
            within sleeps || die "the query did not start"
            mkfifo /tmp/queries
            psql -XAtq "$pool dbname=postgres" </tmp/queries >/tmp/idle.log 2>&1 &
            exec 3>/tmp/queries
            echo 'SELECT host(inet_server_addr());' >&3
            within grep -qs 127.0.0.2 /tmp/idle.log || die "no second session"

            pkill -STOP -P "$(head -n 1 /tmp/a/postmaster.pid)"
            kill -STOP "$(head -n 1 /tmp/a/postmaster.pid)"
            leads nobody
            ended() { ! kill -0 "$session" 2>/dev/null; }
            within ended || die "a session stays at the frozen server"
            for client in {1..5}; do ask >"/tmp/waiting$client.log" & clients+=($!); done
            sleep 3
            [[ ! -s /tmp/waiting1.log ]] || die "a client does not wait: $(cat /tmp/waiting1.log)"

            leads b
            wait "${clients[@]}"
            [[ $(cat /tmp/waiting*.log | sort -u) == 127.0.0.3 ]] || die "$(cat /tmp/waiting*.log)"
            for database in odoo postgres; do
              [[ $(ask "$database") == 127.0.0.3 ]] || die "$database: $(ask "$database")"
            done
            echo done
            """
        );

    /// <summary>PgBouncer refuses clients with the error of their pool's last login until the next one has succeeded.</summary>
    [LongFact]
    public Task No_client_that_comes_after_a_failover_gets_an_error_from_before_it() =>
        Run(
            """
            [[ $(ask postgres) == 127.0.0.2 ]] || die "no second pool"
            pg_ctl --pgdata=/tmp/a --mode=immediate stop >/dev/null
            refused() { [[ $(PGCONNECT_TIMEOUT=2 ask "$1") == *"cached error"* ]]; }
            within refused odoo || die "$(ask odoo)"
            state() {
              PGPASSWORD=pgbouncer psql -XAtq "host=127.0.0.1 port=6432 user=pgbouncer dbname=pgbouncer sslmode=require" -c 'SHOW STATE' | grep -q "$1|yes"
            }
            leads nobody
            within state paused || die "clients do not wait"
            # PgBouncer sees only now that nobody waits any more.
            sleep 4
            # A login takes its time, as on a busy leader, so that clients come before the first one has succeeded.
            for database in odoo postgres; do
              PGPASSWORD=postgres psql -XAtq "host=127.0.0.3 user=postgres dbname=$database" >/dev/null <<'END' || die "no slow logins"
            CREATE FUNCTION slow() RETURNS event_trigger LANGUAGE plpgsql
              AS $$ BEGIN PERFORM pg_catalog.pg_sleep(CASE session_user WHEN 'pgbouncer' THEN 1.5 ELSE 0.1 END); END $$;
            CREATE EVENT TRIGGER slow ON login EXECUTE FUNCTION slow();
            END
            done
            leads b
            for client in {1..60}; do
              for database in odoo postgres; do ask "$database" >"/tmp/client-$client-$database.log" & clients+=($!); done
              sleep 0.03
            done
            wait "${clients[@]}"
            ! grep -q "cached error" /tmp/client-*.log || die "$(sort /tmp/client-*.log | uniq -c)"
            within state active || die "it stays paused"
            for database in odoo postgres; do
              [[ $(ask "$database") == 127.0.0.3 ]] || die "$database: $(ask "$database")"
            done
            echo done
            """,
            // Those that come while nobody leads give up; those that come later are served within it.
            "query_wait_timeout = 3\nserver_connect_timeout = 30"
        );

    /// <summary>PgBouncer takes "md5" for the password of a role that has none, and its pool still has connections.</summary>
    [LongFact]
    public Task A_role_whose_password_was_disabled_gets_in_by_none() =>
        Run(
            """
            PGPASSWORD=postgres psql -XAtq "host=127.0.0.2 user=postgres" -c 'ALTER ROLE odoo PASSWORD NULL' || die "it has a password"
            for PGPASSWORD in role_odoo md5; do
              [[ $(ask) == *"SASL authentication failed"* ]] || die "with $PGPASSWORD: $(ask)"
            done
            echo done
            """
        );

    /// <summary>As while HAProxy starts again.</summary>
    [LongFact]
    public Task Sessions_go_on_while_the_proxy_says_nothing() =>
        Run(
            """
            mkfifo /tmp/queries
            psql -XAtq "$pool dbname=odoo" </tmp/queries >/tmp/session.log 2>&1 &
            exec 3>/tmp/queries
            echo 'SELECT 1;' >&3
            within grep -qs 1 /tmp/session.log || die "no session"
            mv /run/hapg/state.sock /run/hapg/away
            leads nobody
            sleep 3
            [[ $(ask) == 127.0.0.2 ]] || die "$(ask)"
            echo 'SELECT 2;' >&3
            within grep -qs 2 /tmp/session.log || die "the session ended"
            mv /run/hapg/away /run/hapg/state.sock
            leads b
            within answers 127.0.0.3 || die "it follows no more: $(ask)"
            echo done
            """
        );

    [LongFact]
    public Task Reads_go_on_at_a_replica_while_nobody_leads_and_end_when_it_may_not_serve() =>
        Run(
            """
            pg_ctl --pgdata=/tmp/b --wait stop >/dev/null
            touch /tmp/b/standby.signal
            start b 127.0.0.3
            reads_from() { [[ $(ask odoo_replicas) == "$1" ]]; }
            within reads_from 127.0.0.3 || die "no replica: $(ask odoo_replicas)"
            mkfifo /tmp/queries
            psql -XAtq "$pool dbname=odoo_replicas" </tmp/queries >/tmp/reader.log 2>&1 &
            reader=$!
            exec 3>/tmp/queries
            echo "SELECT 'first', current_database();" >&3
            within grep -qs 'first|odoo' /tmp/reader.log || die "no session"

            psql -XAtq "$pool dbname=odoo" -c 'SELECT pg_sleep(600)' >/tmp/writer.log 2>&1 &
            writer=$!
            within sleeps || die "the query did not start"
            ended() { ! kill -0 "$1" 2>/dev/null; }
            leads nobody
            within ended "$writer" || die "nobody has seen that the leader is gone"
            leads a
            within answers 127.0.0.2 || die "no leader: $(ask)"
            echo "SELECT 'second', pg_is_in_recovery();" >&3
            within grep -qs 'second|t' /tmp/reader.log || die "the session has ended"

            echo "SELECT pg_sleep(600);" >&3
            reads nobody
            within ended "$reader" || die "a session stays at a replica that may not serve"
            within reads_from 127.0.0.2 || die "the leader does not stand in: $(ask odoo_replicas)"
            echo done
            """,
            readPools: true
        );

    /// <summary>Both servers count as replicas. The proxy would send a new connection to the one without the session.</summary>
    [Fact]
    public Task A_cancel_request_of_a_read_pool_reaches_its_replica() =>
        Run(
            """
            reads 'a b'
            runs() { sleeps || sleeps 127.0.0.3; }
            for _ in 1 2 3 4; do
              timeout --foreground 60 psql -XAtq "$pool dbname=odoo_replicas" -c 'SELECT pg_sleep(600)' >/tmp/reader.log 2>&1 &
              within runs || die "the query did not start"
              pkill -INT -P $!
              wait $!
              grep -q 'canceling statement due to user request' /tmp/reader.log || die "the query was not canceled"
            done
            echo done
            """,
            readPools: true
        );

    [Fact]
    public Task Who_leads_is_judged_as_listed() => PoolerScripts.Test("test_follow_leader.py");
}
