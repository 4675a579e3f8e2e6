namespace HAPostgres.Artifacts.Tests.Tools;

/// <summary>The scripts of a restore after an attempt that was interrupted or failed.</summary>
[Trait("Category", "Tools")]
public class RepeatedRestoreTests
{
    [Fact]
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

            # The script is killed when it starts the copy.
            mkdir /tmp/bin
            printf '#!/bin/bash\n[[ ${*: -1} != restore ]] || { kill -KILL $PPID; exit; }\nexec /usr/bin/pgbackrest "$@"\n' >/tmp/bin/pgbackrest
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
              HAPG_ID=$id bash /undo.sh || die "not undone"
              [[ $id == 1 ]] || listed 'data data.before-1 one one.before-1' "another restore was undone"
            done
            listed 'data one' "after the undo"
            up
            [[ $(sql "SELECT count(*), to_regclass('kept') FROM there") == '2|' ]] || die "not the previous data"
            echo done
            """
        );
}
