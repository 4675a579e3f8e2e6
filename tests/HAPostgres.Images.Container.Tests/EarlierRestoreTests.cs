namespace HAPostgres.Images.Tests;

/// <summary>Restores that the last release with shell scripts has left unfinished.</summary>
public class EarlierRestoreTests
{
    private const string Release = "aade93c3";

    [LongFact]
    public async Task A_restore_that_was_killed_at_any_point_is_completed_or_undone()
    {
        (int code, string script) = await Tool.Run(
            "git",
            [
                "show",
                $"{Release}:templates/images/patroni/backups/isolated-postgres.sh",
                $"{Release}:src/HAPostgres.Runtime/Workflows/Members/data-directory.sh",
                $"{Release}:src/HAPostgres.Runtime/Workflows/Restore/restore.sh",
            ]
        );
        Assert.SkipWhen(code != 0, $"The commit {Release} is not available. In a shallow clone, run 'git fetch --unshallow'. {script}");

        await BackupContainer.Run(
            17,
            $$"""
            cat >/tmp/restore.sh <<'SCRIPT'
            {{script}}
            SCRIPT
            home=/var/lib/postgresql
            mkdir $home/one /tmp/bin
            sql "CREATE TABLESPACE one LOCATION '$home/one'"
            sql 'CREATE TABLE there TABLESPACE one AS SELECT 1 AS g'
            mistake
            sql 'INSERT INTO there VALUES (2)'
            within 30 archived || die "not archived"
            stop
            route time "$target" || die "no backup was selected"

            tee /tmp/bin/mv >/tmp/bin/pgbackrest <<'SCRIPT'
            #!/bin/bash
            [[ $* != $PAUSE ]] || { touch /tmp/paused; exec sleep 600; }
            exec "/usr/bin/${0##*/}" "$@"
            SCRIPT
            chmod +x /tmp/bin/*
            kill_tree() { kill -STOP "$1"; for child in $(pgrep -P "$1"); do kill_tree "$child"; done; kill -KILL "$1"; }
            listed() { [[ $(ls $home | xargs) == "$1" ]] || die "$point: found $(ls $home | xargs) instead of $1"; }
            holds() {
              pg_ctl -D $home/data -l /tmp/postgres.log -o '-c archive_mode=off' -w start >/dev/null || die "$point: no start"
              [[ $(sql "SELECT count(*), to_regclass('kept') FROM there") == "$1" ]] || die "$point: the data is not $1"
              stop
            }
            undo() { agent restore.data.undo '{"id": "1"}' && listed 'data one' || die "$point: not undone"; }
            interrupt() { # POINT ARGUMENTS_TO_PAUSE_AT DIRECTORIES REPEATS_RECOVERY
              point=$1
              rm -rf /tmp/paused /tmp/state
              PAUSE=$2 PATH=/tmp/bin:$PATH HAPG_ID=1 HAPG_TYPE=time HAPG_TARGET=$target HAPG_SUPERUSER=postgres HAPG_REPOSITORY=1 \
                HAPG_SET=$(field path backup </tmp/route) HAPG_TIMELINE=1 HAPG_LAST_TIMELINE=1 bash /tmp/restore.sh &>/tmp/restore.log &
              within 60 test -e /tmp/paused || die "$point: not reached"
              kill_tree $!
              listed "$3 data.restoring one one.before-1"
              touch $home/data.restoring/earlier
              cp -a $home /tmp/state

              undo
              holds '2|'

              rm -rf $home/* && cp -a /tmp/state/. $home
              said=$(restore 1 time "$target") || die "$point: not completed: $said"
              [[ $said == *'"last_transaction": "20'*'"timeline": 2,'* ]] || die "$point: $said"
              [[ -e $home/data/earlier ]] && repeated=no || repeated=yes
              [[ $repeated == "$4" ]] || die "$point: recovery repeated: $repeated"
              listed 'data data.before-1 one one.before-1'
              holds '1|kept'
              undo
            }
            interrupt 'during recovery' 'archive-get *03 *' data yes
            interrupt 'after the marker' '*/data */data.before-1' data no
            interrupt 'between the renames' '*/data.restoring */data' data.before-1 no
            echo done
            """
        );
    }
}
