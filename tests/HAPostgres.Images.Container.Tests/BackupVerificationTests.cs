namespace HAPostgres.Images.Tests;

/// <summary>Backups that are restored beside their repository, and held against the heartbeats of their cluster.</summary>
public class BackupVerificationTests
{
    [LongTheory]
    [InlineData("128m", "32768")]
    [InlineData("2g", "131072")]
    public async Task The_copy_takes_a_quarter_of_a_small_container_for_its_buffers(string memory, string buffers)
    {
        (int code, string output) = await ToolImage.Run(
            BackupContainer.Image(17),
            "python3 -c 'from hapg_agent.common import recovery; print(recovery.shared_buffers())'",
            new Dictionary<string, string>(),
            "--memory",
            memory
        );
        Assert.True(code == 0 && output.Trim() == buffers, output);
    }

    /// <summary>
    /// A server whose heartbeats are written, and a backup of it. <c>proof</c> closes a WAL file and verifies; <c>fails</c> expects that it
    /// says what is wrong.
    /// </summary>
    private static readonly string s_beating = $$"""
        monitor={{Example.Topology.Postgres.MonitorUser}}
        now() { sql "SELECT to_char(clock_timestamp() AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS.US') || '+00'"; }
        beats() { PGUSER=$monitor PGDATABASE=$monitor sql "$1"; }
        # The random time is at least 5 s after the backup and 1 s before the last commit.
        until_a_heartbeat_follows() {
          local first
          first=$(sql "SELECT now() + interval '7 s'")
          follows() { [[ $(beats "SELECT max(at) > '$first' FROM public.heartbeat") == t ]]; }
          within 30 follows || die "no heartbeat"
        }
        proof() {
          sql 'SELECT pg_switch_wal()' >/dev/null
          within 60 archived || die "not archived"
          verify
        }
        fails() {
          ! proof || die "verified: $(cat /var/lib/pgbackrest/verified.json)"
          grep -q "$1" /var/lib/pgbackrest/verified.json || die "it says: $(cat /var/lib/pgbackrest/verified.json /tmp/verify.log)"
        }
        # The copy is held against the heartbeats of the time $late.
        not_at_random() {
          export PYTHONUSERBASE=/tmp/user
          mkdir --parents /tmp/bin "$(python3 -m site --user-site)"
          cat >"$(python3 -m site --user-site)/usercustomize.py" <<PYTHON
        from hapg_agent.repository import recovery_path
        recovery_path.on_the_way = lambda *_: '$late'
        PYTHON
        }
        repository
        within 30 repo stanza-create >>/tmp/repository.log 2>&1 || die "no stanza"
        sql "CREATE ROLE $monitor LOGIN"
        sql "CREATE DATABASE $monitor OWNER $monitor"
        python3 -m hapg_agent.member /var/lib/postgresql/data >>/tmp/heartbeat.log 2>&1 &
        repo --type=full --no-expire-auto backup >>/tmp/repository.log 2>&1 || die "no backup"
        """;

    [LongTheory]
    [MemberData(nameof(PostgresVersions.WhereLong), MemberType = typeof(PostgresVersions))]
    public async Task A_copy_holds_what_the_cluster_had_at_a_random_time(int version) =>
        await BackupContainer.Run(
            version,
            $$"""
            {{s_beating}}
            # A server that is read while it recovers must know of this.
            sql 'ALTER SYSTEM SET max_connections = 130'
            stop
            up
            until_a_heartbeat_follows
            proof || die "not verified: $(cat /tmp/verify.log)"
            grep -Eq '"ok": true, .*"target": "20[^"]*", "heartbeats": [1-9]' /var/lib/pgbackrest/verified.json ||
              die "$(cat /var/lib/pgbackrest/verified.json)"
            echo done
            """
        );

    /// <summary>A user's settings are for the user's sessions, and a tablespace lies where the repository's host has nothing.</summary>
    [LongFact]
    public async Task A_good_backup_is_verified_whatever_the_cluster_sets() =>
        await BackupContainer.Run(
            17,
            $$"""
            {{s_beating}}
            mkdir /var/lib/postgresql/wide
            sql "CREATE TABLESPACE wide LOCATION '/var/lib/postgresql/wide'"
            sql 'CREATE TABLE kept (g int PRIMARY KEY) TABLESPACE wide'
            sql 'ALTER SYSTEM SET default_transaction_read_only = on'
            sql 'ALTER SYSTEM SET max_worker_processes = 40'
            export PGOPTIONS='-c statement_timeout=0 -c default_transaction_read_only=off'
            stop
            up
            repo --type=full --no-expire-auto backup >>/tmp/repository.log 2>&1 || die "no second backup"
            sql 'ALTER DATABASE postgres SET lock_timeout = 1'
            sql 'ALTER ROLE postgres SET statement_timeout = 1'
            until_a_heartbeat_follows
            sql 'SELECT pg_switch_wal()' >/dev/null
            within 60 archived || die "not archived"
            unset PGOPTIONS
            verify || die "not verified: $(cat /tmp/verify.log)"
            grep -Eq '"target": "20[^"]*", "heartbeats": [1-9]' /var/lib/pgbackrest/verified.json || die "$(cat /tmp/verify.log)"
            [[ ! -s /tmp/heartbeat.log ]] || die "no heartbeats: $(cat /tmp/heartbeat.log)"
            echo done
            """
        );

    /// <summary>Its copy would lie where WAL is archived.</summary>
    [LongFact]
    public async Task A_verification_takes_no_room_that_wal_needs() =>
        await BackupContainer.Run(
            17,
            """
            mistake
            within 30 archived || die "not archived"
            # A tenth stays for WAL, and the copy takes some 90 MB.
            free=$(stat --file-system --format='%a %S' /var/lib/pgbackrest)
            fallocate --length $((${free% *} * ${free#* } - (130 << 20))) /var/lib/pgbackrest/filled || die "not filled"
            ! verify || die "verified on a full disk"
            grep -Eq '"ok": false, "message": "skipped: .* [0-9]+ MB.* 1[23][0-9] MB.* 60 MB are reserved for WAL"' \
              /var/lib/pgbackrest/verified.json || die "it says: $(cat /var/lib/pgbackrest/verified.json)"
            [[ ! -e /var/lib/pgbackrest/verify ]] || die "the copy is still there"
            rm /var/lib/pgbackrest/filled
            verify || die "not verified: $(cat /tmp/verify.log)"
            echo done
            """
        );

    [LongFact]
    public async Task A_copy_that_was_not_paused_is_read_as_soon_as_it_answers() =>
        await BackupContainer.Run(
            17,
            $$"""
            {{s_beating}}
            # A standby cannot be read, and does not pause, while a transaction is open that had more than 64 others within it.
            {
              echo 'CREATE TABLE within (number int); BEGIN;'
              for number in {1..100}; do echo "SAVEPOINT s; INSERT INTO within VALUES ($number);"; done
              echo 'SELECT pg_sleep(600);'
            } | psql -Xqt >/tmp/within.log 2>&1 &
            asleep() { [[ $(sql "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'") == 1 ]]; }
            within 30 asleep || die "no transaction"
            repo --type=full --no-expire-auto backup >>/tmp/repository.log 2>&1 || die "no second backup"
            until_a_heartbeat_follows
            # From the end of the recovery to the first connection; a slow disk needs it for the checkpoint.
            mkdir /tmp/bin
            cat >/tmp/bin/postgres <<'BASH'
            #!/bin/bash
            exec /usr/lib/postgresql/17/bin/postgres "$@" -c recovery_end_command='sleep 3'
            BASH
            chmod +x /tmp/bin/postgres
            PATH=/tmp/bin:$PATH proof || die "not verified: $(cat /tmp/verify.log)"
            grep -Eq '"target": "20' /var/lib/pgbackrest/verified.json || die "no time at random: $(cat /var/lib/pgbackrest/verified.json)"
            echo done
            """
        );

    [LongTheory]
    [InlineData("UPDATE public.heartbeat SET at = at + interval '1 s' WHERE number = 1")]
    [InlineData("DELETE FROM public.heartbeat WHERE number = 1")]
    public async Task A_heartbeat_that_is_not_as_it_was_fails_the_verification(string change) =>
        await BackupContainer.Run(
            17,
            $$"""
            {{s_beating}}
            two() { [[ $(beats 'SELECT max(number) FROM public.heartbeat') -ge 2 ]]; }
            within 60 two || die "no heartbeats"
            beats "{{change}}"
            fails 'the heartbeat at .* was modified'
            echo done
            """
        );

    /// <summary>A server can be read as soon as its backup is consistent, and the time at random is many WAL files later.</summary>
    [LongFact]
    public async Task A_copy_is_read_once_it_is_at_its_time() =>
        await BackupContainer.Run(
            17,
            $$"""
            {{s_beating}}
            # Recovery reads 512 kB ahead.
            for number in {1..4}; do
              sql "CREATE TABLE large$number AS SELECT repeat('x', 1000) FROM generate_series(1, 3000)"
              sql 'SELECT pg_switch_wal()' >/dev/null
              sleep 7
            done
            export late=$(now)
            sleep 2
            sql 'CREATE TABLE last ()'
            not_at_random
            cat >/tmp/bin/pgbackrest <<'BASH'
            #!/bin/bash
            [[ $* != *archive-get* ]] || sleep 1
            exec /usr/bin/pgbackrest "$@"
            BASH
            chmod +x /tmp/bin/*
            PATH=/tmp/bin:$PATH proof || die "not verified: $(cat /var/lib/pgbackrest/verified.json)"
            echo done
            """
        );

    [LongFact]
    public async Task A_recovery_that_ends_before_its_time_fails_the_verification() =>
        await BackupContainer.Run(
            17,
            $$"""
            {{s_beating}}
            within 60 eval "beats 'TABLE public.heartbeat' | grep -q ." || die "no heartbeat"
            sleep 2
            export early=$(now)
            missed() { (($(beats "SELECT count(*) FROM public.heartbeat WHERE at BETWEEN '$early' AND now() - interval '5 s'") >= 2)); }
            within 60 missed || die "no heartbeats"
            export late=$(now)
            sql 'CREATE TABLE last ()'
            # The time at random is $late, and PostgreSQL recovers to $early.
            not_at_random
            cat >/tmp/bin/postgres <<'BASH'
            #!/bin/bash
            exec /usr/lib/postgresql/17/bin/postgres "${@/#-crecovery_target_time=*/-crecovery_target_time=$early}"
            BASH
            chmod +x /tmp/bin/*
            PATH=/tmp/bin:$PATH fails "heartbeat check at $late: [23] heartbeats are missing"
            echo done
            """
        );

    [LongFact]
    public async Task A_leader_writes_heartbeats_without_its_replica_and_stops_at_once() =>
        await BackupContainer.Run(
            17,
            $$"""
            {{s_beating}}
            count() { beats 'SELECT count(*) FROM public.heartbeat'; }
            # Nobody confirms a commit.
            sql "ALTER SYSTEM SET synchronous_standby_names = 'gone'"
            sql 'SELECT pg_reload_conf()' >/dev/null
            before=$(count)
            more() { (($(count) > before)); }
            within 60 more || die "no heartbeat without a replica"
            stop
            up
            before=$(count)
            within 60 more || die "no heartbeat after a restart"
            [[ ! -s /tmp/heartbeat.log ]] || die "$(cat /tmp/heartbeat.log)"
            echo done
            """
        );
}
