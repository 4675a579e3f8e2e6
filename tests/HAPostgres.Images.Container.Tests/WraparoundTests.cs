using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Planning;

namespace HAPostgres.Images.Tests;

public class WraparoundTests
{
    [Fact]
    public async Task Old_ids_and_their_holders_are_reported_until_the_advice_is_followed()
    {
        string output = await BackupContainer.Run(
            17,
            $$"""
            printf '%s\n' autovacuum_freeze_max_age=100000 autovacuum_multixact_freeze_max_age=10000 max_prepared_transactions=1 \
              wal_level=logical fsync=off archive_mode=off >>/var/lib/postgresql/data/postgresql.conf
            stop; listen; up
            facts() { {{AgentScript.Call(new DatabaseFacts.Request("patroni-a"))}}; }
            sql 'ALTER DATABASE template0 ALLOW_CONNECTIONS true; CREATE TABLE t AS SELECT'
            sql "SELECT pg_create_logical_replication_slot('forgotten', 'pgoutput')"
            facts
            sql "BEGIN; TABLE t FOR SHARE; PREPARE TRANSACTION 'it''s'"
            sql 'SELECT pg_sleep(900)' 2>/dev/null &
            sleeps() { [[ $(sql "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'") == 1 ]]; }
            within 30 sleeps || die 'no session'
            sql 'DO $$ BEGIN FOR i IN 1..210000 LOOP PERFORM FROM t FOR SHARE; COMMIT; END LOOP; END $$'
            facts | tee /tmp/facts
            python3 -c 'import json; print(*(h["sql"] for h in json.load(open("/tmp/facts"))["result"]["holders"]), sep=";")' | psql -q
            wait $!
            vacuumdb --all --quiet
            facts
            echo done
            """
        );

        Finding[][] findings =
        [
            .. from response in AgentScript.Responses(output)
            let state = new ClusterState { Database = Runtime.Observation.Seen(AgentScript.Read<DatabaseFacts>(response).Value) }
            select Findings.Of(BackupContainer.Follower, state).Where(static f => f.Id is "wraparound" or "vacuum-held").ToArray(),
        ];
        Assert.Empty(findings[0].Concat(findings[2]));
        string text = string.Join('\n', findings[1]);
        Assert.All(
            [
                "session .*pg_terminate_backend",
                "slot forgotten.*pg_drop",
                "PREPARED 'it''s'",
                "postgres.*transaction ID",
                "postgres.*multixact",
            ],
            pattern => Assert.Matches(pattern, text)
        );
    }
}
