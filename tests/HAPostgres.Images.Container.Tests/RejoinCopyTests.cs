using static HAPostgres.Images.Tests.MemberContainers;

namespace HAPostgres.Images.Tests;

/// <summary>A replica returns after the leader has removed the WAL that it needs, and the cluster has no repository.</summary>
public class RejoinCopyTests
{
    /// <summary>The image's programs expect Patroni on port 8008.</summary>
    private const int DefaultPorts = 8008 - 8100;

    private const string LeaderSql = "psql -XAtq -p 5401 -v ON_ERROR_STOP=1";
    private const string Marker = "/var/lib/postgresql/data/marker";
    private const string RunOnce =
        "PGBACKREST_STANZA= python3 -c 'from hapg_agent.member.rejoin import *; attempt(Path(\"/var/lib/postgresql/data\"))' 2>&1";

    private static readonly string s_replicaSql = $"psql -XAtq -p {5400 + DefaultPorts}";

    [LongFact]
    public async Task It_is_copied_again_but_not_in_maintenance_mode()
    {
        await using MemberContainers containers = await Open();
        string leader = await LeaderWithoutReplicasWal(containers);
        await Ask(leader, "entrypoint patronictl pause");
        // In maintenance mode, Patroni does not start PostgreSQL.
        string replica = await containers.StartPatroni(1, "replica", DefaultPorts);
        await UntilLogged(replica, "PAUSE");
        await Ask(replica, "pg_ctl --pgdata=/var/lib/postgresql/data --log=/tmp/postgres.log start");

        await Until(replica, "the copy is rejected", $"{RunOnce} | grep 'maintenance mode prevents a new copy'");
        await Ask(replica, $"test -e {Marker}");
        await Ask(leader, "entrypoint patronictl resume");

        await Until(replica, "the replica has the new rows", $"{s_replicaSql} -c 'SELECT count(*) FROM later' | grep -x 4");
        await Until(replica, "the replica is synchronous", Rest(DefaultPorts, "quorum"));
        await Ask(replica, $"test ! -e {Marker}");
    }

    [LongFact]
    public async Task It_is_not_copied_if_it_has_a_commit_that_the_leader_lacks()
    {
        await using MemberContainers containers = await Open();
        await LeaderWithoutReplicasWal(containers);
        // Without a working pg_rewind, Patroni leaves the diverged data to the operator.
        const string Diverge = """
            cd /var/lib/postgresql/data
            pg_ctl --pgdata=. --log=/tmp/postgres.log start -o '-c primary_conninfo=' && pg_ctl --pgdata=. promote
            psql -p 5308 -c 'SET synchronous_commit = local' -c 'CREATE TABLE own AS SELECT 1'
            pg_ctl --pgdata=. stop && touch standby.signal
            PATRONI_POSTGRESQL_BIN_PG_REWIND=/bin/false exec entrypoint
            """;

        string replica = await containers.StartPatroni(1, "replica", DefaultPorts, command: Diverge);

        await UntilLogged(replica, "rejoin: taking no action: this replica's WAL is not part of the leader's history");
        Assert.Equal("1", await Ask(replica, $"{s_replicaSql} -c 'TABLE own'"));
    }

    private static async Task<string> LeaderWithoutReplicasWal(MemberContainers containers)
    {
        containers.SetParameters("archive_command: 'true'");
        string leader = await containers.StartPatroni(0, "data", ports: 1);
        await UntilLeader(leader, ports: 1);
        await Ask(leader, "entrypoint patronictl edit-config --force --set member_slots_ttl=0 --pg wal_keep_size=16MB");
        string replica = await containers.StartPatroni(1, "replica", DefaultPorts);
        await Until(replica, "the replica streams", Rest(DefaultPorts, "quorum"));
        await Ask(replica, $"touch {Marker}");
        await Kill(replica, "TERM");
        await Ended(replica);
        await Until(leader, "the slot is dropped", $"{LeaderSql} -c 'SELECT count(*) FROM pg_replication_slots' | grep -x 0");
        await Ask(
            leader,
            $$"""
            {{LeaderSql}} -c 'CREATE TABLE later (id int)'
            for _ in 1 2 3 4; do {{LeaderSql}} -c 'INSERT INTO later VALUES (1)' -c 'SELECT pg_switch_wal()' -c CHECKPOINT; done
            """
        );
        return leader;
    }
}
