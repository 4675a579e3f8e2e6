namespace HAPostgres.Images.Tests;

/// <summary>The jobs of a restore after an attempt that was interrupted or failed.</summary>
public class RepeatedRestoreTests
{
    [LongFact]
    public async Task An_interrupted_restore_is_resumed_or_undone_with_its_tablespaces() =>
        await BackupContainer.Run(
            17,
            """
            home=/var/lib/postgresql
            mkdir $home/one
            sql "CREATE TABLESPACE one LOCATION '$home/one'"
            sql 'CREATE TABLE there TABLESPACE one AS SELECT 1 AS g'
            mistake
            sql 'INSERT INTO there VALUES (2)'
            within 30 archived || die "not archived"
            stop
            listed() { [[ $(ls $home | xargs) == "$1" ]] || die "$2: $(ls $home | xargs)"; }

            # The job is killed when it starts the copy.
            mkdir /tmp/bin
            printf '#!/bin/bash\n[[ ${*: -1} != restore ]] || { kill -KILL $PPID; exit; }\nexec /usr/bin/pgbackrest "$@"\n' \
              >/tmp/bin/pgbackrest
            chmod +x /tmp/bin/pgbackrest
            ! PATH=/tmp/bin:$PATH restore 1 time "$target" || die "not killed"
            listed 'data data.restoring one one.before-1' "after the kill"
            first=$(restore 1 time "$target") || die "not resumed"
            listed 'data data.before-1 one one.before-1' "after the restore"

            # A completed recovery is not repeated, whether or not the second rename took place.
            [[ $(PATH=/tmp/bin:$PATH restore 1 time "$target") == "$first" ]] || die "recovered again"
            mv $home/data $home/data.restoring
            [[ $(PATH=/tmp/bin:$PATH restore 1 time "$target") == "$first" ]] || die "recovered again between the renames"
            listed 'data data.before-1 one one.before-1' "after the repetition"

            for id in 0 1 1; do
              agent restore.data.undo '{"id": "'$id'"}' || die "not undone"
              [[ $id == 1 ]] || listed 'data data.before-1 one one.before-1' "another restore was undone"
            done
            listed 'data one' "after the undo"
            up
            [[ $(sql "SELECT count(*), to_regclass('kept') FROM there") == '2|' ]] || die "not the previous data"

            # The restore continues on another member after this one was restored.
            stop
            restore 1 time "$target" && agent storage.directory.retain '{"id": "1"}' || die "not retained a second time"
            listed 'data.before-1 data.before-1-again one one.before-1 one.before-1-again' "after retaining twice"
            echo done
            """
        );

    /// <summary>PostgreSQL then writes a history that lists the promotion, although the new timeline starts before it.</summary>
    [LongFact]
    public Task After_a_restore_to_before_a_promotion_no_backup_of_the_abandoned_history_is_selected() =>
        BackupContainer.Run(
            17,
            """
            archive() { sql 'SELECT pg_switch_wal()' >/dev/null; within 60 archived || die "not archived"; }
            mistake
            repo --type=diff --no-expire-auto backup >>/tmp/repository.log 2>&1 || die "no second backup"
            stop
            touch /var/lib/postgresql/data/standby.signal
            up
            sql 'SELECT pg_promote()' >/dev/null
            archive
            stop
            restore 1 time "$target" >/dev/null || die "not restored"
            up
            sql 'INSERT INTO kept VALUES (0)'
            archive
            stop
            route && [[ $(field path backup </tmp/route) == *F ]] || die "selected $(cat /tmp/route)"
            restore 2 >/dev/null || die "not restored again"
            up
            [[ $(sql 'SELECT count(*) FROM kept') == 1501 ]] || die "the rows differ"
            echo done
            """
        );

    [LongFact]
    public async Task A_corrupt_backup_is_reported_as_such_and_an_older_one_reaches_the_same_target() =>
        await BackupContainer.Run(
            17,
            """
            mistake
            sql 'CREATE TABLE later AS SELECT g FROM generate_series(1, 700) g'
            for type in full diff; do
              repo --type=$type --no-expire-auto backup >>/tmp/repository.log 2>&1 || die "no $type backup"
            done
            sql 'INSERT INTO later VALUES (701)'
            sql 'SELECT pg_switch_wal()' >/dev/null
            within 30 archived || die "not archived"
            stop
            backups=/var/lib/pgbackrest/backup/orders
            read -r old full differential < <(cd $backups && echo 2*)
            python3 -c 'import sys
            f = open(sys.argv[1], "r+b"); f.seek(1000000); b = f.read(1)[0]; f.seek(-1, 1); f.write(bytes([b ^ 255]))' \
              "$backups/$full/bundle/1" || die "no byte was flipped"
            # Otherwise pgBackRest waits 15 s before it reads the file again.
            export PGBACKREST_JOB_RETRY=0

            said=$(restore 1 2>&1)
            [[ $said == *'"code": "corrupt"'* && $(ls /var/lib/postgresql) == data ]] ||
              die "the differential backup of a corrupt one: $said"
            said=$(CORRUPT="[\"$differential\"]" restore 1 2>&1)
            [[ $said == *'"code": "corrupt"'* ]] || die "the corrupt full backup: $said"
            CORRUPT="[\"$differential\", \"$full\"]"
            said=$(restore 1 immediate '' "$full" 2>&1)
            [[ $said == *'"code": "corrupt"'* ]] || die "an explicit backup was replaced: $said"
            said=$(restore 1 2>&1) || die "no fallback to $old: $said"
            up
            [[ $(sql 'SELECT count(*) FROM later') == 701 ]] || die "the end of the archive was not reached"

            # A standby cluster's first member falls back by itself.
            said=$(replica-from-upstream --datadir=/var/lib/postgresql/standby --stanza=orders 2>&1) || die "no standby: $said"
            [[ $said == *"$full is corrupt"*"restored $old "* ]] || die "it says: $said"
            echo done
            """
        );
}
