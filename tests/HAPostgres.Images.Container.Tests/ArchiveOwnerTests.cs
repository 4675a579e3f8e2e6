namespace HAPostgres.Images.Tests;

/// <summary>Two clusters with one system id, as after a restore in another swarm, and one repository that both reach.</summary>
public class ArchiveOwnerTests
{
    [Fact]
    public async Task The_owner_of_an_archive_changes_as_listed()
    {
        const string Table = "test_archive_owner.py";
        (int code, string output) = await ToolImage.Run(
            BackupContainer.Image(17),
            $"""
            python3 -B /tests/{Table} 2>&1
            """,
            new Dictionary<string, string>
            {
                [$"/tests/{Table}"] = await File.ReadAllTextAsync(
                    Path.Combine(Example.Root, "tests/HAPostgres.Images.Container.Tests", Table),
                    TestContext.Current.CancellationToken
                ),
            }
        );
        Assert.True(code == 0 && output.TrimEnd().EndsWith("OK", StringComparison.Ordinal), output);
    }

    [LongFact]
    public async Task A_restored_cluster_writes_into_no_archive_of_a_cluster_that_is_there() =>
        await BackupContainer.Run(
            17,
            $$"""
            lock=/var/lib/pgbackrest/lock
            # Each has a service of its own before the repository, with its own locks.
            sed 's/port={{BackupContainer.RepositoryPort}}/port={{BackupContainer.SecondPort}}/; s/^lock-path=.*/lock-path=\/tmp\/lock/' \
              /etc/repository.conf >/tmp/other.conf
            sed 's/port={{BackupContainer.RepositoryPort}}/port={{BackupContainer.SecondPort}}/; s/^pg1-path=.*/pg1-path=\/tmp\/copy/
              s/^pg1-port=.*/pg1-port=5433/' /etc/pgbackrest/pgbackrest.conf >/tmp/other-member.conf
            other() { (source /usr/local/bin/repository-secrets && HAPG_SWARM=two PGBACKREST_CONFIG=/tmp/other.conf exec "$@"); }
            take() { PGBACKREST_CONFIG=/tmp/other.conf agent backup.repository.ownership '{"action": ["take", "'"$1"'"], "swarm": "two"}'; }
            wal() { find /var/lib/pgbackrest/archive -name '0*-*' | sort; }

            repo stop >/dev/null
            repository
            beside python3 -c "$guard" one >/tmp/one.log 2>&1 &
            within 20 [ ! -e $lock/orders.stop ] || die "an empty repository is not taken"
            repo stanza-create >>/tmp/repository.log 2>&1 || die "no stanza"
            sql 'CREATE TABLE production AS SELECT 1'
            sql 'SELECT pg_switch_wal()' >/dev/null
            within 90 archived || die "not archived"

            # The other swarm: the same data on a timeline of its own.
            sql "ALTER SYSTEM SET wal_keep_size = '1GB'"
            sql 'SELECT pg_reload_conf()' >/dev/null
            echo 'local replication all trust' >>/var/lib/postgresql/data/pg_hba.conf
            pg_basebackup -D /tmp/copy -X stream -c fast || die "no copy"
            touch /tmp/copy/standby.signal
            PGBACKREST_CONFIG=/tmp/other-member.conf PGBACKREST_SPOOL_PATH=$(mktemp -d) \
              pg_ctl -D /tmp/copy -o '-p 5433' -l /tmp/copy.log -w start >/dev/null || die "the copy does not start"
            PGPORT=5433 sql 'SELECT pg_promote()' >/dev/null
            other pgbackrest stop >/dev/null
            other pgbackrest server >>/tmp/other-server.log 2>&1 &
            other python3 -c "$guard" two >/tmp/two.log 2>&1 &
            PGPORT=5433 sql 'CREATE TABLE rehearsal AS SELECT 1'
            PGPORT=5433 sql 'SELECT pg_switch_wal()' >/dev/null
            within 60 grep -q 'stop file exists' /tmp/copy.log || die "the copy is not refused"
            ! wal | grep /00000002 || die "the copy has written"
            ! other pgbackrest --type=full backup >/tmp/backup.log 2>&1 || die "a backup is taken"
            grep -q '\[062\]' /tmp/backup.log || die "$(</tmp/backup.log)"
            other pgbackrest info >/dev/null || die "it cannot read"

            # It is taken over only once nobody writes.
            sql 'CREATE TABLE more AS SELECT 1'
            (sleep 3; sql 'SELECT pg_switch_wal()' >/dev/null) &
            take 20 >/tmp/take.log
            grep -q '"code": "foreign-wal"' /tmp/take.log || die "it takes over an archive that is written, or fails"
            within 30 archived || die "the cluster whose archive it is does not go on"
            stop
            # A process that pgBackRest has begun sends on after PostgreSQL has stopped.
            all_sent() { ! pgrep -f 'archive-push:[a]sync' >/dev/null; }
            within 30 all_sent || die "something is sent for ever"
            take 5 || die "it does not take over a silent archive"
            taken() { wal | grep -q /00000002; }
            within 90 taken || die "the copy does not archive"

            # The former owner is back.
            up
            sql 'CREATE TABLE late AS SELECT 1'
            sql 'SELECT pg_switch_wal()' >/dev/null
            within 60 [ -e $lock/orders.stop ] || die "both write"
            said=$(HAPG_SWARM=one facts)
            [[ $said == *'"refusal": "the archive belongs to a cluster in swarm two'* ]] || die "$said"
            echo done
            """
        );
}
