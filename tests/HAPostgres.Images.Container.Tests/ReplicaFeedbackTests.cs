using static HAPostgres.Images.Tests.MemberContainers;

namespace HAPostgres.Images.Tests;

public class ReplicaFeedbackTests
{
    private const string Sql = "psql -XAtq -p 5401 -v ON_ERROR_STOP=1";
    private const string Remote =
        $"PGPASSWORD=secret PGSSLCERT=/run/secrets/internal-client.crt PGSSLKEY=/run/secrets/internal-client.key {Sql} -h localhost";
    private const string DeadRows = $"{Sql} -c 'VACUUM (VERBOSE) rows' 2>&1 | grep -m 1 -oP '\\d+(?= are dead but not yet removable)'";

    /// <summary>The rows are deleted before the report starts, so its feedback does not protect their pages.</summary>
    [LongFact]
    public async Task A_truncating_vacuum_cancels_a_report_unless_the_table_disables_truncation()
    {
        await using MemberContainers containers = await Open();
        containers.SetParameters("max_standby_streaming_delay: 100ms, wal_receiver_status_interval: 1s");
        string leader = await containers.StartPatroni(0, "data", ports: 1);
        await UntilLeader(leader, ports: 1);
        string replica = await containers.StartPatroni(1, "replica", ports: 2);
        await Until(replica, "the replica streams", Rest(2, "quorum"));

        Assert.Contains("conflict with recovery", await ReportDuringVacuum("shrinking", truncate: "on"), StringComparison.Ordinal);
        Assert.Equal("1\n1", await ReportDuringVacuum("stable", truncate: "off"));

        async Task<string> ReportDuringVacuum(string table, string truncate)
        {
            await Ask(
                leader,
                $"{Sql} -c 'CREATE TABLE {table} WITH (autovacuum_enabled = off) AS SELECT generate_series(1, 10000) id' "
                    + $"-c 'ALTER TABLE {table} SET (vacuum_truncate = {truncate})' -c 'DELETE FROM {table} WHERE id > 1'"
            );
            string next = await Ask(leader, $"{Sql} -c 'SELECT pg_snapshot_xmax(pg_current_snapshot())'");
            await Until(
                leader,
                "the feedback is current",
                $"{Sql} -c 'SELECT xmin::text::int >= {next} FROM pg_replication_slots' | grep t"
            );
            // The last statement on the leader returns when the replica has replayed the vacuum.
            return await Ask(
                replica,
                $"""
                psql -XAtq -p 5402 2>&1 <<'END' || true
                BEGIN;
                TABLE {table};
                \! {Remote} -c 'VACUUM {table}' -c 'SET synchronous_commit = remote_apply' -c 'CREATE TABLE after_{table} ()'
                TABLE {table};
                END
                """
            );
        }
    }

    [LongFact]
    public async Task A_replica_that_is_down_delays_vacuum_only_until_its_slot_expires()
    {
        await using MemberContainers containers = await Open();
        string leader = await containers.StartPatroni(0, "data", ports: 1);
        await UntilLeader(leader, ports: 1);
        await Ask(leader, $"{Sql} -c 'CREATE TABLE rows AS SELECT generate_series(1, 1000)'");
        string replica = await containers.StartPatroni(1, "replica", ports: 2);
        await Until(leader, "the replica sends feedback", $"{Sql} -c 'SELECT xmin FROM pg_replication_slots' | grep .");

        await Kill(replica, "KILL");
        await Ask(leader, $"{Sql} -c 'DELETE FROM rows'");
        Assert.Equal("1000", await Ask(leader, DeadRows));

        await Ask(leader, "entrypoint patronictl edit-config --force --set member_slots_ttl=1s");
        await Until(leader, "vacuum removes the rows", $"{DeadRows} | grep -x 0");
    }
}
