namespace HAPostgres.Images.Tests;

/// <summary>The jobs that archive the leader's last WAL before a restore.</summary>
public class RestoreFinalWalTests
{
    [LongFact]
    public async Task A_slow_repository_receives_every_commit_and_a_failing_archive_is_reported() =>
        await BackupContainer.Run(
            17,
            """
            listen
            mistake
            stop
            mkdir /tmp/slow
            printf '#!/bin/bash\nsleep 1\nexec /usr/bin/pgbackrest "$@"\n' >/tmp/slow/pgbackrest
            chmod +x /tmp/slow/pgbackrest
            PATH=/tmp/slow:$PATH up

            sql 'CREATE TABLE late AS SELECT 1 AS n'
            segment=$(sql 'SELECT pg_walfile_name(pg_current_wal_lsn())')
            said=$(agent restore.final_wal.switch) && [[ $(field <<<"$said") == patroni-a ]] || die "the switch: $said"
            [[ $(find /var/lib/pgbackrest -name "$segment-*") ]] || die "$segment is not in the repository"
            sql 'INSERT INTO late VALUES (2)'
            stop
            ! archived || die "the shutdown left nothing to archive"
            agent restore.final_wal.push || die "not pushed"
            restore 1 || die "not restored"
            up
            [[ $(sql 'SELECT count(*) FROM late') == 2 ]] || die "the last commit was lost"

            sql "ALTER SYSTEM SET archive_command = 'false'"
            stop
            ! agent restore.final_wal.switch 2>/dev/null || die "success without a leader"
            up
            ! said=$(agent restore.final_wal.switch 2>&1) && [[ $said == *'archive_command fails'* ]] || die "a failing archive: $said"
            echo done
            """
        );
}
