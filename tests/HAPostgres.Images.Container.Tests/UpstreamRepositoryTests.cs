namespace HAPostgres.Images.Tests;

/// <summary>A standby cluster that has nothing of the other one but its backups and its archived WAL.</summary>
public class UpstreamRepositoryTests
{
    [LongTheory]
    [MemberData(nameof(PostgresVersions.WhereLong), MemberType = typeof(PostgresVersions))]
    public async Task A_standby_begins_with_a_backup_follows_the_archive_to_a_new_timeline_and_is_promoted(int version) =>
        await BackupContainer.Run(
            version,
            $$"""
            copy=/var/lib/postgresql/copy
            theirs() { psql -XAtq -p 5433 -c "$1"; }
            same() { [[ $(theirs 'SELECT count(*) FROM kept') == "$(sql 'SELECT count(*) FROM kept')" ]]; }
            write() { sql 'INSERT INTO kept VALUES (0)'; sql 'SELECT pg_switch_wal()' >/dev/null; }
            repository
            within 30 repo stanza-create >>/tmp/repository.log 2>&1 || die "no stanza"
            sql 'CREATE TABLE kept AS SELECT g FROM generate_series(1, 1000) g'
            repo --type=full --no-expire-auto backup >>/tmp/repository.log 2>&1 || die "no backup"
            write
            # A restore empties the spool directory, which the two clusters share here: the answer for a file that is being archived would
            # be lost.
            within 30 archived || die "not archived"

            replica-from-upstream --stanza=orders --keep_data=True --no_leader=True --scope=orders-dr --role=replica --datadir=$copy \
              --connstring= >/tmp/make.log 2>&1 || die "no standby"
            touch $copy/standby.signal
            cat >>$copy/postgresql.conf <<'CONF'
            port = 5433
            archive_mode = off
            restore_command = '{{RestoreCommand}}'
            CONF
            mkdir /tmp/first
            # The configuration has the directory of a member.
            PATH=/tmp/first:$PATH PGBACKREST_PG1_PATH=$copy pg_ctl -D $copy -l /tmp/standby.log -w start >/dev/null \
              || die "the standby does not start"
            within 30 same || die "the standby does not follow"

            # The other cluster has a failover.
            stop
            touch /var/lib/postgresql/data/standby.signal
            up
            sql 'SELECT pg_promote()' >/dev/null
            write
            within 60 same || die "the standby does not follow to the new timeline"

            # A pgBackRest that crashes does not stop the standby, which asks every 5 s.
            install /dev/stdin /tmp/first/pgbackrest <<<$'#!/bin/bash\ntouch /tmp/crashed\nkill -SEGV $$'
            within 30 test -e /tmp/crashed || die "the archive was not asked"
            within 10 test -e /tmp/upstream-silent || die "no pause after a crash"
            rm /tmp/first/pgbackrest /tmp/upstream-silent

            # Its repository is lost, too.
            kill $repository
            [[ $(theirs 'SELECT pg_promote(true, 60)') == t ]] || die "not promoted"
            theirs 'INSERT INTO kept VALUES (0)' || die "no writes"
            echo done
            """
        );

    private static string RestoreCommand =>
        Example.Yaml("patroni/bootstrap.yml", BackupContainer.Follower).Scalar("bootstrap/dcs/standby_cluster/restore_command")!;
}
