namespace HAPostgres.Images.Tests;

/// <summary>Recovery across restarts that changed the limits in the control file.</summary>
public class RecoveryLimitsTests
{
    private const string Functions = """
        restart() { # SETTING...
          for setting in "$@"; do sql "ALTER SYSTEM SET $setting"; done
          stop
          up
        }
        # Rows 1 and 2, and the time $target between them.
        write() {
          sql 'CREATE TABLE kept AS SELECT 1 AS id'
          target=$(sql "SELECT to_char(clock_timestamp() AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS.US') || '+00'")
          sql 'INSERT INTO kept VALUES (2)'
          sql 'SELECT pg_switch_wal()' >/dev/null
          within 60 archived || die "not archived"
        }
        repository
        within 30 repo stanza-create >>/tmp/repository.log 2>&1 || die "no stanza"
        repo --type=full --no-expire-auto backup >>/tmp/repository.log 2>&1 || die "no backup"
        # pgBackRest counts whole seconds.
        sleep 1
        """;

    [LongFact]
    public async Task A_slow_start_is_not_judged_by_the_log_of_the_previous_attempt()
    {
        const string Script = """
            set -eu
            initdb -N -D /tmp/data -U postgres -A trust >/dev/null
            mkdir /tmp/bin
            printf '#!/bin/bash\nsleep 1\nexec %s "$@"\n' "$(command -v postgres)" >/tmp/bin/postgres
            chmod +x /tmp/bin/postgres
            PATH=/tmp/bin:$PATH python3 - <<'PYTHON'
            from pathlib import Path
            from hapg_agent.common.recovery import Recovery
            server = Recovery(Path('/tmp/data'), 'postgres')
            server.log.write_text('FATAL:  recovery aborted because of insufficient parameter settings')
            server.recover(True)
            print(server.endpoint.value("SELECT 'started'"))
            PYTHON
            """;

        (int code, string output) = await ToolImage.Run(
            BackupContainer.Image(17),
            "timeout 120 bash /test.sh",
            new Dictionary<string, string> { ["/test.sh"] = Script }
        );

        Assert.Equal((0, "started"), (code, output.Trim()));
    }

    [LongTheory]
    [MemberData(nameof(PostgresVersions.WhereLong), MemberType = typeof(PostgresVersions))]
    public Task Recovery_converges_if_one_limit_falls_while_another_rises(int version) =>
        BackupContainer.Run(
            version,
            $$"""
            {{Functions}}
            restart 'max_worker_processes = 16'
            restart 'max_worker_processes = 8' 'max_connections = 150'
            write
            mkdir --mode=0700 /tmp/copy /tmp/bin
            export PGBACKREST_PG1_PATH=/tmp/copy PGBACKREST_ARCHIVE_ASYNC=n
            pgbackrest restore >/tmp/restore.log 2>&1 || die "not restored"
            printf '#!/bin/bash\necho >>/tmp/starts\n(($(wc -l </tmp/starts) <= 3)) && exec %s "$@"\n' "$(command -v postgres)" \
              >/tmp/bin/postgres
            chmod +x /tmp/bin/postgres
            PATH=/tmp/bin:$PATH python3 - <<PYTHON || die "not at the target after three starts"
            from pathlib import Path
            from hapg_agent.common.recovery import Recovery
            server = Recovery(Path('/tmp/copy'), 'postgres')
            server.recover(True, recovery_target_time='$target')
            assert server.endpoint.column('SELECT id FROM public.kept') == ['1']
            PYTHON
            echo done
            """
        );

    [LongFact]
    public Task A_prepared_transaction_gets_its_locks_and_the_restore_stops_at_the_target() =>
        BackupContainer.Run(
            17,
            $$"""
            {{Functions}}
            restart 'max_prepared_transactions = 5'
            repo --type=full --no-expire-auto backup >>/tmp/repository.log 2>&1 || die "no second backup"
            sleep 1
            restart 'max_locks_per_transaction = 1024'
            sql "BEGIN; SELECT count(pg_advisory_xact_lock(g)) FROM generate_series(1, 30000) g; PREPARE TRANSACTION 'many'" >/dev/null
            write
            verify || die "not verified"
            stop
            restore 1 time "$target" >/tmp/restore.log 2>&1 || die "no restore"
            grep -q '"timeline": 2,' /tmp/restore.log || die "it is not on timeline 2"
            # Patroni takes it from the manifest.
            echo 'max_locks_per_transaction = 1024' >>/var/lib/postgresql/data/postgresql.auto.conf
            up
            [[ $(sql 'SELECT id FROM kept') == 1 ]] || die "it is not at the target: $(sql 'SELECT id FROM kept')"
            [[ $(sql "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'") == 30000 ]] || die "the locks are not held"
            echo done
            """
        );
}
