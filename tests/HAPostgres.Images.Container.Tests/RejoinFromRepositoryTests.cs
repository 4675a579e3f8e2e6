namespace HAPostgres.Images.Tests;

/// <summary>The image's rejoin program with real servers and a real repository. Only Patroni's responses are simulated.</summary>
public class RejoinFromRepositoryTests
{
    /// <summary><c>away</c> makes the leader remove the replica's WAL. A request for a new copy creates /tmp/reinitialize.</summary>
    private const string Functions = """
        copy=/var/lib/postgresql/copy
        replica_sql() { psql -XAtq -p 5433 -c "$1"; }
        start_replica() { pg_ctl -D $copy -l /tmp/replica.log -w start >/dev/null || die "the replica does not start"; }
        same() { [[ $(replica_sql 'SELECT count(*) FROM kept') == "$(sql 'SELECT count(*) FROM kept')" ]]; }
        write() { for _ in $(seq "$1"); do sql 'INSERT INTO kept VALUES (0)'; sql 'SELECT pg_switch_wal()' >/dev/null; done; }
        away() { write "$1"; within 60 archived || die "not archived"; sql CHECKPOINT; write 1; sql CHECKPOINT; }
        rejoin() {
          python3 - >>/tmp/rejoin.log 2>&1 <<END
        import json, pathlib
        from hapg_agent.common import patroni
        from hapg_agent.member import local_wal, rejoin
        def send(_, method, path, *arguments, **options):
            pathlib.Path('/tmp' + path).touch()
            timeline = $(sql 'SELECT timeline_id FROM pg_control_checkpoint()')
            return 200, json.dumps({'role': 'replica', 'members': [{'role': 'leader', 'state': 'running', 'timeline': timeline}]})
        patroni.Api.send = send
        local_wal.REPOSITORY_PATIENCE = ${1-120}
        rejoin.rejoin(pathlib.Path('$copy'))
        END
        }
        repository
        within 30 repo stanza-create >>/tmp/repository.log 2>&1 || die "no stanza"
        sql 'CREATE TABLE kept AS SELECT 0'
        pg_basebackup -D $copy --write-recovery-conf --checkpoint=fast --no-sync || die "no copy"
        printf '%s\n' 'port = 5433' 'archive_mode = off' 'wal_retrieve_retry_interval = 200ms' >>$copy/postgresql.conf
        start_replica
        sql 'INSERT INTO kept VALUES (0)'
        within 30 same || die "the replica does not stream"
        pg_ctl -D $copy -w stop >/dev/null

        """;

    [Fact]
    public Task It_receives_the_missing_WAL_across_a_failover() => AcrossFailover(17, segments: 5);

    /// <summary>The gap is longer than the read-ahead.</summary>
    [LongTheory]
    [InlineData(15)]
    [InlineData(18)]
    public Task It_receives_a_long_gap(int version) => AcrossFailover(version, segments: 40);

    [LongTheory]
    [InlineData("find /var/lib/pgbackrest -name '000000010000000000000005-*' -delete", "does not have WAL segment")]
    [InlineData("kill $repository", "could not read WAL segment")]
    public Task It_is_copied_again_if_the_repository_cannot_supply_the_WAL(string fault, string reason) =>
        Run(
            $"""
            away 6
            {fault}
            start_replica
            rejoin 5 || die "rejoin failed"
            [[ -e /tmp/reinitialize ]] && grep -q '{reason}.*new copy' /tmp/rejoin.log || die "no copy was requested"
            """
        );

    [LongFact]
    public Task A_promotion_does_not_wait_for_a_repository_that_hangs() =>
        Run(
            """
            away 3
            kill -STOP $repository
            start_replica
            rejoin &
            within 30 pgrep --full 'archive-ge[t] 0' >/dev/null || die "nothing is fetched"
            [[ $(replica_sql 'SELECT pg_promote()') == t ]] || die "not promoted"
            pgrep --full 'archive-ge[t] 0' >/dev/null || die "the promotion has waited for the download"
            kill -CONT $repository
            wait $! && die "rejoin did not notice the promotion"
            [[ ! -e /tmp/reinitialize ]] || die "a copy was requested"
            """
        );

    /// <summary>The leader is an earlier snapshot of itself, which continues on the same timeline.</summary>
    [LongFact]
    public Task Its_own_commits_on_the_same_timeline_are_not_overwritten() =>
        Run(
            """
            pg_ctl -D /var/lib/postgresql/data -m immediate -w stop >/dev/null
            cp -a /var/lib/postgresql/data /tmp/snapshot
            up
            start_replica
            sql 'CREATE TABLE own AS SELECT 1'
            within 30 replica_sql 'TABLE own' &>/dev/null || die "the replica does not stream"
            pg_ctl -D $copy -w stop >/dev/null
            pg_ctl -D /var/lib/postgresql/data -m immediate -w stop >/dev/null
            rm -r /var/lib/postgresql/data && mv /tmp/snapshot /var/lib/postgresql/data
            up
            away 3
            start_replica
            ! rejoin && grep -q 'differs from the archived one' /tmp/rejoin.log || die "the difference was not found"
            [[ ! -e /tmp/reinitialize && $(replica_sql 'TABLE own') == 1 ]] || die "the replica's data was discarded"
            """
        );

    private static Task<string> AcrossFailover(int version, int segments) =>
        Run(
            $"""
            write 2
            stop
            touch /var/lib/postgresql/data/standby.signal
            up
            sql 'SELECT pg_promote()' >/dev/null
            away {segments}
            start_replica
            within 30 grep -q 'has already been removed' /tmp/replica.log || die "the leader still has the WAL"
            rejoin || die "rejoin failed"
            within 60 same || die "the replica has not caught up"
            [[ ! -e /tmp/reinitialize ]] || die "a copy was requested"
            """,
            version
        );

    private static Task<string> Run(string script, int version = 17) => BackupContainer.Run(version, $"{Functions}{script}\necho done");
}
