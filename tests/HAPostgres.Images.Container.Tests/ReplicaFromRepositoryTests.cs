namespace HAPostgres.Images.Tests;

/// <summary>What Patroni runs to make a replica, in the place of pg_basebackup.</summary>
public class ReplicaFromRepositoryTests
{
    [LongFact]
    public async Task A_replica_comes_from_the_newest_backup_and_streams_the_rest() =>
        await BackupContainer.Run(
            17,
            """
            copy=/var/lib/postgresql/copy
            make() {
              replica-from-repository --scope=orders --role=replica --datadir=$copy --connstring="user=postgres host=/run/postgresql" \
                >/tmp/make.log 2>&1
            }
            # As Patroni starts it: PostgreSQL itself has nowhere to fetch WAL from but the leader.
            replica() {
              touch $copy/standby.signal
              pg_ctl -D $copy -l /tmp/replica.log -w start \
                -o "-p 5433 -c primary_conninfo='user=postgres host=/run/postgresql' -c restore_command=" >/dev/null ||
                die "the replica does not start"
              within 30 same || die "the replica has $(psql -XAtq -p 5433 -c 'SELECT count(*) FROM kept')"
              waiting=$(ls $copy/pg_wal/archive_status | grep ready || :)
              [[ ! $waiting ]] || die "what came from the archive is archived again: $waiting"
              pg_ctl -D $copy -m immediate -w stop >/dev/null || die "no stop"
            }
            same() { [[ $(psql -XAtq -p 5433 -c 'SELECT count(*) FROM kept') == "$(sql 'SELECT count(*) FROM kept')" ]]; }
            repository
            within 30 repo stanza-create >>/tmp/repository.log 2>&1 || die "no stanza"
            # So much that the four WAL files that follow at first are well below the limit, and those that follow at the end above it.
            sql "CREATE TABLE kept AS SELECT g, repeat('x', 1000) FROM generate_series(1, 220000) g"
            # Otherwise the first look at the rows writes hint bits, and each page of them into the WAL.
            sql 'VACUUM kept'
            repo --type=full --no-expire-auto backup >>/tmp/repository.log 2>&1 || die "no backup"
            sql 'INSERT INTO kept VALUES (0)'
            sql 'SELECT pg_switch_wal()' >/dev/null
            # On a new timeline, as after a failover.
            within 30 archived || die "not archived"
            stop
            touch /var/lib/postgresql/data/standby.signal
            up
            sql 'SELECT pg_promote()' >/dev/null
            sql 'INSERT INTO kept VALUES (0)'
            sql 'SELECT pg_switch_wal()' >/dev/null
            within 30 archived || die "not archived"
            sql 'INSERT INTO kept VALUES (0)'

            make || die "no replica"
            replica

            # Again, as reinit does it: a table that lost its rows is sent once more, and the rest is kept.
            file=$copy/$(sql "SELECT pg_relation_filepath('kept')")
            other=$(stat --format=%i $copy/global/1262)
            truncate --size=8192 "$file"
            make || die "no second replica"
            [[ $(stat --format=%i $copy/global/1262) == "$other" ]] || die "all files are new"
            replica

            # A copy of the leader's data is faster.
            for _ in 1 2 3 4; do sql 'INSERT INTO kept VALUES (0)'; sql 'SELECT pg_switch_wal()' >/dev/null; done
            ! make || die "much WAL is replayed"
            grep -q 'is faster' /tmp/make.log || die "it says something else"

            kill -STOP $repository
            from=$SECONDS
            ! make || die "made from a repository that hangs"
            ((SECONDS - from <= 20)) || die "it waited for $((SECONDS - from)) s"
            kill -CONT $repository
            echo done
            """
        );
}
