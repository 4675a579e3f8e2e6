namespace HAPostgres.Images.Tests;

/// <summary>The scripts that archive the leader's last WAL before a restore.</summary>
public class RestoreFinalWalTests
{
    [Fact]
    public async Task A_slow_repository_receives_every_commit_and_a_failing_archive_is_reported() =>
        await BackupContainer.Run(
            17,
            """
            (cd /var/lib/postgresql/data && openssl req -x509 -nodes -subj /CN=localhost -keyout server.key -out server.crt 2>/dev/null)
            sql 'ALTER SYSTEM SET ssl = on'
            sql 'ALTER SYSTEM SET listen_addresses = localhost'
            export HAPG_HOSTS=localhost HAPG_PORT=5432 HAPG_SUPERUSER=postgres PGSSLROOTCERT=/var/lib/postgresql/data/server.crt
            mistake
            stop
            mkdir /tmp/slow
            printf '#!/bin/bash\nsleep 1\nexec /usr/bin/pgbackrest "$@"\n' >/tmp/slow/pgbackrest
            chmod +x /tmp/slow/pgbackrest
            PATH=/tmp/slow:$PATH up

            sql 'CREATE TABLE late AS SELECT 1 AS n'
            segment=$(sql 'SELECT pg_walfile_name(pg_current_wal_lsn())')
            said=$(bash /switch-wal.sh 2>&1) && [[ $said == leader=localhost ]] || die "the switch: $said"
            [[ $(find /var/lib/pgbackrest -name "$segment-*") ]] || die "$segment is not in the repository"
            sql 'INSERT INTO late VALUES (2)'
            stop
            ! archived || die "the shutdown left nothing to archive"
            bash /push-wal.sh || die "not pushed"
            restore 1 || die "not restored"
            up
            [[ $(sql 'SELECT count(*) FROM late') == 2 ]] || die "the last commit was lost"

            sql "ALTER SYSTEM SET archive_command = 'false'"
            stop
            ! bash /switch-wal.sh 2>/dev/null || die "success without a leader"
            up
            ! said=$(bash /switch-wal.sh 2>&1) && [[ $said == *'archive_command fails'* ]] || die "a failing archive: $said"
            echo done
            """
        );
}
