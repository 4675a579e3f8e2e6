namespace HAPostgres.Images.Tests;

/// <summary>Cancelled commits on a real primary whose synchronous standby is frozen.</summary>
public class CommitModuleTests
{
    private const string Servers = """
        set -u
        export PGHOST=/tmp PGUSER=postgres
        die() { echo "FAILED: $*"; cat /tmp/out /tmp/primary.log; exit 1; }
        sql() { psql -XAtq -c "$1" || die "$1"; }
        await() { for _ in {1..1200}; do [[ $(sql "$1") != t ]] || return 0; sleep 0.05; done; die "never true: $1"; }
        initdb --no-sync -A trust -D /tmp/primary >/dev/null
        cat >>/tmp/primary/postgresql.conf <<END
        unix_socket_directories = '/tmp'
        fsync = off
        max_prepared_transactions = 2
        local_preload_libraries = 'hapostgres_commit'
        END
        pg_ctl start -s -D /tmp/primary -l /tmp/primary.log
        sql 'CREATE TABLE t (id int)'
        sql 'CREATE PROCEDURE p() LANGUAGE plpgsql AS $$ BEGIN INSERT INTO t VALUES (5); COMMIT; PERFORM pg_sleep(600); END $$'
        pg_basebackup --no-sync -c fast -R -D /tmp/standby
        pg_ctl start -s -D /tmp/standby -l /tmp/standby.log -o '-p 5433'
        sql "ALTER SYSTEM SET synchronous_standby_names = '*'"
        pg_ctl reload -s -D /tmp/primary
        await "SELECT sync_state = 'sync' FROM pg_stat_replication"
        sql CHECKPOINT # Commits wait only after the checkpointer has read the setting.
        receiver=$(PGPORT=5433 sql 'SELECT pid FROM pg_stat_wal_receiver')

        waiting="FROM pg_stat_activity WHERE wait_event = 'SyncRep'"
        start() { # PSQL-ARGUMENT...: runs a client until it waits for the frozen standby
          kill -STOP "$receiver"
          timeout 100 psql -XAt "$@" >/tmp/out 2>&1 &
          client=$!
          await "SELECT count(*) = 1 $waiting"
        }
        cancel() { [[ $(sql "SELECT pg_cancel_backend(pid) $waiting") == t ]] || die "the commit no longer waits"; sleep 0.2; }
        finish() { # NAME ID
          echo "$1: visible early $(sql "SELECT count(*) FROM t WHERE id = $2")"
          kill -CONT "$receiver"
          wait "$client"
          echo "$1: exit $?, $(grep -v '^\(CONTEXT\|DETAIL\|SQL\|PL/pg\)' /tmp/out | paste -s -d ' ')"
        }

        """;

    [Theory]
    [MemberData(nameof(PostgresVersions.WhereLong), MemberType = typeof(PostgresVersions))]
    public async Task A_cancelled_commit_is_neither_acknowledged_nor_visible_before_it_is_replicated(int version)
    {
        (int code, string output) = await ToolImage.Run(
            BackupContainer.Image(version),
            Servers
                + """
                PGOPTIONS='-c local_preload_libraries=' start -c 'INSERT INTO t VALUES (1)'
                cancel; await 'SELECT count(*) = 1 FROM t'; finish 'without the module' 1

                start -c BEGIN -c 'INSERT INTO t VALUES (2)' -c COMMIT -c 'SET statement_timeout = 100' -c 'SELECT pg_sleep(600)'
                cancel; cancel; finish commit 2

                start -c 'INSERT INTO t VALUES (3)'
                cancel; cancel; finish autocommit 3

                start -c BEGIN -c 'INSERT INTO t VALUES (4)' -c "PREPARE TRANSACTION 'x'"
                cancel; cancel; finish prepare 4
                start -c "COMMIT PREPARED 'x'"
                cancel; cancel; finish 'commit prepared' 4

                start -c 'CALL p()'
                cancel; cancel; finish procedure 5

                start -c 'INSERT INTO t VALUES (6)'
                sql "SELECT pg_terminate_backend(pid) $waiting" >/dev/null
                wait "$client"; echo "terminated: exit $?, acknowledged $(grep -c '^INSERT' /tmp/out)"

                start -c 'INSERT INTO t VALUES (7)'
                cancel
                sql 'ALTER SYSTEM RESET synchronous_standby_names'
                pg_ctl reload -s -D /tmp/primary
                wait "$client"; echo "no standby required: exit $?, $(cat /tmp/out)"
                """,
            new Dictionary<string, string>(),
            "--tmpfs",
            "/tmp:size=1g,mode=1777"
        );

        Assert.True(code == 0, output);
        Assert.Equal(
            [
                "without the module: visible early 1",
                "without the module: exit 0, WARNING:  canceling wait for synchronous replication due to user request INSERT 0 1",
                "commit: visible early 0",
                "commit: exit 1, BEGIN INSERT 0 1 COMMIT SET ERROR:  canceling statement due to statement timeout",
                "autocommit: visible early 0",
                "autocommit: exit 0, INSERT 0 1",
                "prepare: visible early 0",
                "prepare: exit 0, BEGIN INSERT 0 1 PREPARE TRANSACTION",
                "commit prepared: visible early 0",
                "commit prepared: exit 0, COMMIT PREPARED",
                "procedure: visible early 0",
                "procedure: exit 1, ERROR:  canceling statement due to user request",
                "terminated: exit 2, acknowledged 0",
                "no standby required: exit 0, INSERT 0 1",
            ],
            output.Trim().Split('\n')
        );
    }

    /// <summary>The comment makes the statement last longer than its timeout. Like Npgsql, psql sends the next one in any case.</summary>
    [Theory]
    [MemberData(nameof(PostgresVersions.WhereLong), MemberType = typeof(PostgresVersions))]
    public async Task A_canceled_BEGIN_ends_the_session_before_its_next_statement(int version)
    {
        (int code, string output) = await ToolImage.Run(
            BackupContainer.Image(version),
            Servers
                + """
                python3 -c "print('SET statement_timeout = 1; BEGIN /*', 'x ' * 10**7, '*/ READ WRITE')" >/tmp/begin.sql
                psql -XAtq -c 'SET log_min_error_statement = panic' -f /tmp/begin.sql -c 'INSERT INTO t VALUES (1)' >/tmp/out 2>&1
                echo "BEGIN: exit $?, $(grep -c 'canceling statement' /tmp/out) canceled, $(sql 'SELECT count(*) FROM t') rows"
                psql -XAtq -c 'SET statement_timeout = 500' -c 'BEGIN; SELECT pg_sleep(600)' -c 'SELECT 1' >/tmp/out 2>&1
                echo "later statement: exit $?"
                """,
            new Dictionary<string, string>(),
            "--tmpfs",
            "/tmp:size=1g,mode=1777"
        );

        Assert.Equal((0, "BEGIN: exit 2, 1 canceled, 0 rows\nlater statement: exit 1"), (code, output.Trim()));
    }

    [LongTheory]
    [InlineData("", "off")]
    [InlineData("""{ "allowCommitCancellation": true }""", "on")]
    public Task Patroni_loads_the_module_with_the_setting_of_the_manifest(string patroni, string value) =>
        PatroniContainer.Run(
            $$"""
            image
            value=$(psql -h /run/postgresql -U postgres -XAtc "SELECT setting FROM pg_settings WHERE name ~ 'allow_cancellation'")
            [[ $value == {{value}} ]] || die "allow_cancellation is '$value'"
            echo done
            """,
            patroni
        );
}
