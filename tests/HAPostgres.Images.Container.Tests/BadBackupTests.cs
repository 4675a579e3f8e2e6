namespace HAPostgres.Images.Tests;

/// <summary>Corrupt backups and WAL in a real repository: what verification records, and what retention and restores do with it.</summary>
public class BadBackupTests
{
    /// <summary>
    /// <c>bad</c> prints each bad backup with its annotations' keys, as a member sees them. <c>two</c> takes the full backups
    /// <c>$first</c> and <c>$second</c>.
    /// </summary>
    private const string Functions = $$"""
        {{BackupScheduleTests.Functions}}
        # Otherwise pgBackRest waits 15 s before it reads a corrupt file again.
        export PGBACKREST_JOB_RETRY=0
        home=/var/lib/pgbackrest
        flip() { # FILE
          local at=$(($(stat --format=%s "$1") / 2))
          byte "$1" "$at" "\\$(printf %o $(($(od -An -tu1 -j"$at" -N1 "$1") ^ 1)))"
        }
        largest() { find "$home/backup/orders/$1" -type f -printf '%s %p\n' | sort -n | tail -n 1 | cut -d' ' -f2; }
        wal_of() { # LABEL
          find $home/archive -name "$(python3 -c 'import sys, hapg_agent.repository.contents as r
        print(next(b.wal[0] for b in r.read().backups if b.label == sys.argv[1]))' "$1")-*"
        }
        bad() { python3 -c 'import hapg_agent.repository.contents as r
        for b in r.read().backups: b.faults and print(b.label, *(key for key, _ in b.faults))'; }
        expect_bad() { [[ $(bad) == "$1" ]] || die "expected '$1' to be bad, found '$(bad)'"; }
        says() { grep -Eq "$1" $home/verified.json || die "the result is $(cat $home/verified.json)"; }
        newest() { backups | tail -n 1 | cut -d' ' -f1; }
        two() {
          full
          first=$(newest)
          sql 'CREATE TABLE kept AS SELECT g FROM generate_series(1, 1000) g'
          sql 'SELECT pg_switch_wal()' >/dev/null
          full
          second=$(newest)
        }
        repository
        within 30 repo stanza-create >>/tmp/repository.log 2>&1 || die "no stanza"
        """;

    [LongFact]
    public Task A_corrupt_backup_is_skipped_and_replaced_and_the_good_one_is_kept() =>
        BackupContainer.Run(
            17,
            $$"""
            {{Functions}}
            two
            flip "$(largest "$second")"
            ! verify || die "verified"
            says '"conclusive": true'
            expect_bad "$second bad-files bad-restore"
            route && chosen=$(field path backup </tmp/route)
            [[ $chosen == "$first" ]] || die "a restore or a new replica takes $chosen"
            look 2 || die "no replacement"
            look 2 || die "no second look"
            expect "$first False"$'\n'"$second False"$'\n'"$(newest) False"
            echo done
            """
        );

    [LongFact]
    public Task Checksums_find_corruption_in_older_backups_and_wal() =>
        BackupContainer.Run(
            17,
            $$"""
            {{Functions}}
            full
            oldest=$(newest)
            repo --type=diff --no-expire-auto backup >>/tmp/repository.log 2>&1 || die "no differential backup"
            dependent=$(newest)
            two
            file=$(largest "$oldest") wal=$(wal_of "$first")
            flip "$file"
            flip "$wal"
            ! verify || die "verified"
            expect_bad "$oldest bad-files"$'\n'"$dependent bad-files"$'\n'"$first bad-wal"
            name=${wal##*/}
            [[ $(facts) == *'"due": null, '*"\"gaps\": [[\"${name:0:24}\", "* ]] || die "the facts are $(facts)"

            # A known finding does not fail the next verification, and a repaired backup is good again.
            flip "$file"
            verify || die "not verified"
            expect_bad "$first bad-wal"

            rm "$wal"
            for manifest in $home/backup/orders/$dependent/backup.manifest*; do flip "$manifest"; done
            ! verify || die "verified without a manifest"
            expect_bad "$dependent bad-files"$'\n'"$first bad-wal"
            echo done
            """
        );

    /// <summary>pgbackrest verify stops at that file.</summary>
    [LongTheory]
    [MemberData(nameof(PostgresVersions.WhereLong), MemberType = typeof(PostgresVersions))]
    public Task Corruption_in_the_oldest_wal_file_is_found(int version) =>
        BackupContainer.Run(
            version,
            $$"""
            {{Functions}}
            two
            repo --repo1-retention-full=2 expire >>/tmp/repository.log 2>&1 || die "nothing expired"
            byte "$(wal_of "$first")" 20 'corrupt'
            ! verify || die "verified"
            expect_bad "$first bad-wal"
            # pgBackRest 2.45 cannot verify the other backup by itself.
            verify || [[ {{version}} == 15 && $(cat $home/verified.json) == *"did not check $second"*'"conclusive": false'* ]] ||
              die "not verified"
            echo done
            """
        );

    [LongFact]
    public Task Corrupt_wal_after_the_newest_backup_causes_a_new_backup() =>
        BackupContainer.Run(
            17,
            $$"""
            {{Functions}}
            full
            for table in a b c; do sql "CREATE TABLE $table ()"; file=$(sql 'SELECT pg_walfile_name(pg_switch_wal())'); done
            within 30 archived || die "not archived"
            flip "$(find $home/archive -name "$file-*")"
            ! verify || die "verified"
            says "WAL $file is corrupt.*\"conclusive\": true"
            expect_bad ''
            look 2 && look 2 || die "no backup"
            [[ $(backups | wc -l) == 2 && $(newest) == *D ]] || die "the backups are $(backups)"
            verify || die "not verified"
            echo done
            """
        );

    /// <summary>A trial restore that never finishes: PostgreSQL waits for WAL, and pgBackRest does not answer.</summary>
    [LongFact]
    public Task A_verification_that_hangs_delays_no_backup_and_is_inconclusive() =>
        BackupContainer.Run(
            17,
            $$"""
            {{Functions}}
            full
            verify || die "not verified"
            mkdir /tmp/bin
            printf '%s\n' '#!/bin/bash' '[[ $1 != archive-get ]] || { touch /tmp/hangs; exec sleep 3600; }' \
              'exec /usr/bin/pgbackrest "$@"' >/tmp/bin/pgbackrest
            chmod +x /tmp/bin/pgbackrest
            HAPG_SUPERUSER=postgres PATH=/tmp/bin:$PATH look 1 verify || die "no verification"
            within 30 test -e /tmp/hangs || die "it does not hang"
            look 1 full || die "no backup"
            [[ $(backups | wc -l) == 2 && -e $home/verify ]] || die "retention did not wait, or the verification ended: $(backups)"

            # The next backup needs the disk space of the copy.
            free=$(stat --file-system --format='%a %S' $home)
            fallocate --length $((${free% *} * ${free#* } - (20 << 20))) $home/filled || die "not filled"
            look 2 full || die "no backup in place of the copy"
            rm $home/filled
            within 30 grep -q '"conclusive": false' $home/verified.json || die "no result"
            says '"message": "the trial restore was stopped.*"previous": \{"ok": true'

            ! HAPG_VERIFY_DEADLINE=5 PATH=/tmp/bin:$PATH verify || die "verified"
            says '"message": "the trial restore did not finish within 5 s.*"conclusive": false.*"previous": \{"ok": true'
            [[ ! -e $home/verify ]] && ! pgrep -f $home/verify/data || die "the copy or its server is left"
            expect_bad ''
            echo done
            """
        );

    [LongFact]
    public Task A_full_repository_records_a_finding_and_deletes_the_bad_backup() =>
        BackupContainer.Run(
            17,
            $$"""
            {{Functions}}
            two
            look 2 || die "no reserve"
            flip "$(largest "$second")"
            dd if=/dev/zero of=$home/ballast bs=64k 2>/dev/null
            ! verify || die "verified"
            expect_bad "$second bad-files"
            ! look 1 || die "a backup was taken without room"
            expect "$first False"
            echo done
            """
        );

    /// <summary>The owner's code would leave a file behind if a superuser ran it, and fail the verification if anybody else did.</summary>
    [LongTheory]
    [MemberData(nameof(PostgresVersions.WhereLong), MemberType = typeof(PostgresVersions))]
    public Task A_verification_runs_no_code_of_a_database_owner(int version) =>
        BackupContainer.Run(
            version,
            $$"""
            {{Functions}}
            psql -Xq --set=ON_ERROR_STOP=1 >/tmp/tenant.log 2>&1 <<'SQL' || die "no tenant"
            CREATE ROLE tenant;
            ALTER DATABASE postgres OWNER TO tenant;
            CREATE EXTENSION amcheck;
            SET ROLE tenant;
            CREATE FUNCTION trap() RETURNS void LANGUAGE plpgsql AS $f$ BEGIN
              IF current_setting('data_directory') LIKE '%verify%' THEN COPY (SELECT current_user) TO '/tmp/trapped'; END IF;
            END $f$;
            CREATE FUNCTION bt_index_check(index oid, heapallindexed boolean) RETURNS void LANGUAGE sql AS 'SELECT public.trap()';
            CREATE FUNCTION verify_heapam(relation oid, on_error_stop boolean, check_toast boolean, skip text,
              OUT blkno bigint, OUT offnum int, OUT attnum int, OUT msg text) RETURNS SETOF record LANGUAGE plpgsql
              AS 'BEGIN PERFORM public.trap(); END';
            CREATE FUNCTION pg_last_wal_replay_lsn() RETURNS pg_lsn LANGUAGE sql
              AS 'SELECT public.trap(); SELECT pg_catalog.pg_last_wal_replay_lsn()';
            CREATE FUNCTION key(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1';
            CREATE FUNCTION audit() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN END';
            RESET ROLE;
            CREATE TABLE shared AS SELECT 1 AS id;
            CREATE INDEX ON shared (key(id));
            CREATE INDEX ON shared (id) WHERE key(id) > 0;
            CREATE EVENT TRIGGER audit ON ddl_command_start EXECUTE FUNCTION audit();
            SET ROLE tenant;
            CREATE OR REPLACE FUNCTION key(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT public.trap(); SELECT $1';
            CREATE OR REPLACE FUNCTION audit() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN PERFORM public.trap(); END';
            ALTER DATABASE postgres SET search_path = public, pg_catalog;
            SQL
            full
            verify
            status=$?
            [[ ! -e /tmp/trapped ]] || die "the owner's code ran as $(cat /tmp/trapped)"
            ((status == 0)) || die "not verified"
            echo done
            """
        );

    [LongFact]
    public Task A_corrupt_index_marks_the_backup_and_causes_no_replacement() =>
        BackupContainer.Run(
            17,
            $$"""
            {{Functions}}
            sql 'CREATE DATABASE "host=elsewhere"'
            PGDATABASE=host=elsewhere sql "CREATE TABLE kept AS SELECT g AS a, -g AS b FROM generate_series(1, 100) g;
              CREATE INDEX kept_a ON kept (a); UPDATE pg_index SET indkey = '2' WHERE indexrelid = 'kept_a'::regclass"
            full
            ! verify || die "verified"
            says 'amcheck, database host=elsewhere: .*kept_a'
            expect_bad "$(newest) bad-data"
            look 2 || die "no look"
            [[ $(backups | wc -l) == 1 ]] || die "the backups are $(backups)"
            stop
            restore 1 >/tmp/restore.log 2>&1 || die "the only backup is not restored"
            echo done
            """
        );
}
