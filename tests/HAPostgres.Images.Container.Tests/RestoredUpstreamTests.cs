using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Repositories;

namespace HAPostgres.Images.Tests;

/// <summary>
/// A real standby server whose primary is restored to an earlier time: it stays where it is, and both have the same position.
/// </summary>
public class RestoredUpstreamTests
{
    [LongFact]
    public async Task A_standby_that_stays_on_the_abandoned_timeline_is_found_by_leader_and_archive()
    {
        string output = await BackupContainer.Run(
            17,
            $$"""
            copy=/var/lib/postgresql/copy
            monitor={{Example.Topology.Postgres.MonitorUser}}
            look() {
              for port in 5433 5432; do agent postgres.replication.positions '{"servers": {"patroni-a.orders.internal": '$port'} }'; done
              repository_job backup.catalog.archive_end '{"stanza": "orders"}'
            }
            write() {
              sql 'INSERT INTO kept VALUES (0)'
              sql 'SELECT pg_switch_wal()' >/dev/null
              within 60 archived || die "not archived"
            }
            same() { [[ $(psql -XAtq -p 5433 -c 'SELECT count(*) FROM kept') == "$(sql 'SELECT count(*) FROM kept')" ]]; }

            stop
            listen
            up
            repository
            within 30 repo stanza-create >>/tmp/repository.log 2>&1 || die "no stanza"
            sql "CREATE ROLE $monitor LOGIN"
            sql "CREATE DATABASE $monitor OWNER $monitor"
            sql 'CREATE ROLE replicator LOGIN REPLICATION'
            sql 'CREATE TABLE kept AS SELECT g FROM generate_series(1, 1000) g'
            repo --type=full --no-expire-auto backup >>/tmp/repository.log 2>&1 || die "no backup"
            write
            replica-from-upstream --stanza=orders --scope=orders-dr --role=replica --datadir=$copy --connstring= >/tmp/make.log 2>&1 || die "no standby"
            touch $copy/standby.signal
            cat >>$copy/postgresql.conf <<'CONF'
            port = 5433
            archive_mode = off
            restore_command = '{{Example.Yaml("patroni/bootstrap.yml", BackupContainer.Follower).Scalar(
                "bootstrap/dcs/standby_cluster/restore_command"
            )}}'
            CONF
            PGBACKREST_PG1_PATH=$copy pg_ctl -D $copy -l /tmp/standby.log -w start >/dev/null || die "the standby does not start"
            sql "SELECT pg_create_restore_point('half')" >/dev/null
            write
            within 60 same || die "the standby does not follow"
            look

            stop
            pgbackrest --delta --type=name --target=half --target-action=promote restore >/tmp/restore.log 2>&1 || die "no restore"
            up
            leads() { [[ $(sql 'SELECT pg_is_in_recovery()') == f ]]; }
            within 60 leads || die "no recovery"
            write
            parted() { grep -q 'forked off current database system timeline' /tmp/standby.log; }
            within 60 parted || die "the standby went on"
            look
            echo done
            """
        );
        string[] responses = AgentScript.Responses(output);
        foreach ((string[] lines, bool follows) in new[] { (responses[..3], true), (responses[3..], false) })
        {
            WalPosition own = Position(lines[0]);
            WalPosition leader = Position(lines[1]);
            var end = AgentScript.Read<UpstreamArchive.Response>(lines[2]).Value;
            WalPosition archive = UpstreamArchive.Position(
                end.System,
                new ArchivedWal("", end.Newest, end.Newest),
                TimelineHistory.Of(end.Timeline, end.Past)
            );
            Assert.Equal((true, false), (own.IsStandby, leader.IsStandby));
            Assert.Equal(follows, new FollowedHistory("orders", own, leader).Follows);
            Assert.Equal(follows, new FollowedHistory("orders", own, archive).Follows);
            // What was compared before: all that the other one has seems to be there.
            Assert.True(own.Bytes >= archive.Bytes);
        }
    }

    private static WalPosition Position(string response)
    {
        var found = AgentScript.Read<Readings<WalPosition.Response>>(response).Value.Of("patroni-a.orders.internal").Need("The server", "");
        return new(found.IsStandby, found.System, TimelineHistory.Of(found.Timeline, found.Past), found.Bytes, found.LastTransaction);
    }
}
