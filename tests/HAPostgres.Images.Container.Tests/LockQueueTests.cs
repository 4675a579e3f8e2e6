using System.Text.RegularExpressions;
using HAPostgres.Runtime.Diagnosis;

namespace HAPostgres.Images.Tests;

public class LockQueueTests
{
    private const string Migration = """
        hold report 'BEGIN; TABLE orders'; idle report
        hold migration "/* deploy */ ALTER TABLE orders ADD note text DEFAULT 'hunter2'"; waiting 1

        """;

    [LongTheory]
    [InlineData(15)]
    [InlineData(17)]
    [InlineData(18)]
    public async Task A_queue_that_fills_the_server_is_the_cause_and_ends_with_its_holder(int version)
    {
        await using ActivityServer server = await ActivityServer.Start(version, connections: 505);
        string holder = await server.Bash(
            Migration
                + """
                echo 'TABLE orders' >/tmp/query
                pgbench -n -c 500 -t 1 -f /tmp/query &>/tmp/pgbench.out &
                waiting 501; stalled
                [[ $(sql -c SELECT 2>&1) == *'connection slots are reserved'* ]]
                root -c "SELECT pid FROM pg_stat_activity WHERE application_name = 'report'"
                """
        );

        Finding[] findings = await server.Diagnose();

        Assert.Equal([("lock-queue", null), ("connections", "lock-queue")], findings.Select(static f => (f.Id, f.Cause?.Id)));
        Assert.Equal(Severity.Problem, findings[0].Severity);
        Assert.Matches(
            $@"^501 sessions .* on public.orders\. Its first holder is session {holder} \(role app, database app, idle in transaction, "
                + @"transaction open for \d+ s.* queued behind .*: ALTER TABLE orders ADD note text DEFAULT \.\.\.\)$",
            findings[0].What
        );
        Assert.Contains("501 sessions of role app in database app (waiting for a lock)", findings[1].What, StringComparison.Ordinal);
        await server.Follow(findings[0]);
        await server.Bash("sessions 0 \"application_name = 'pgbench'\"; sql -c 'SELECT note FROM orders'");
        Assert.Empty(await server.Diagnose());
    }

    [LongFact]
    public async Task A_chain_leads_to_a_prepared_transaction_and_each_advice_works()
    {
        await using ActivityServer server = await ActivityServer.Start();
        await server.Bash(
            """
            sql -c 'CREATE TABLE items ()' -c $'BEGIN; UPDATE orders SET id = 2; PREPARE TRANSACTION \'it\'\'s \e\\\''
            hold update 'BEGIN; TABLE items; UPDATE orders SET id = 3; COMMIT'; waiting 1
            hold migration 'TRUNCATE items'; waiting 2
            hold reader 'TABLE items'; waiting 3; stalled
            """
        );

        Finding queue = Assert.Single(await server.Diagnose());

        Assert.Matches(
            @"^3 sessions .* on public.orders\. Its first holder is prepared transaction it's \\u001b.*UPDATE orders",
            queue.What
        );
        await server.Bash($"root <<'SQL'\n{Regex.Match(queue.Remedy, "database app: (ROLLBACK .*')").Groups[1]}\nSQL\nwaiting 0");

        await server.Bash($"{Migration}hold reader 'TABLE orders'; waiting 2; stalled");
        await server.Follow(Assert.Single(await server.Diagnose()), choice: 1);
        await server.Bash("waiting 0; idle report");
    }

    [LongFact]
    public async Task Clients_that_time_out_and_a_locked_catalog_do_not_hide_the_holder()
    {
        await using ActivityServer server = await ActivityServer.Start();
        await server.Bash(
            """
            PGUSER=postgres hold locker 'BEGIN; LOCK orders, pg_class'; idle locker
            await "xact_start < now() - interval '10s' FROM pg_stat_activity WHERE application_name = 'locker'"
            hold login 'TABLE orders'
            await 'count(*) = 1 FROM pg_locks WHERE NOT granted'
            """
        );

        Finding queue = Assert.Single(await server.Diagnose());

        Assert.Equal(Severity.Problem, queue.Severity);
        Assert.Matches("on pg_catalog.pg_class.*last statement: LOCK orders", queue.What);
        await server.Bash("holds 'count(*) = 1 FROM pg_locks WHERE NOT granted'");
        await server.Follow(queue);
        await server.Bash("sql -c 'TABLE orders'");
    }

    [LongFact]
    public async Task A_queue_on_a_replica_names_its_holder_on_either_member()
    {
        await using ActivityServer server = await ActivityServer.Start();
        await server.Bash(
            """
            follow
            replica hold report 'BEGIN; TABLE orders'; replica idle report
            hold migration 'BEGIN; ALTER TABLE orders ADD note text'; idle migration
            root -c 'SELECT pg_switch_wal()'; replica waiting 1
            replica hold reader 'TABLE orders'; replica waiting 2; replica stalled
            """
        );

        Finding behindReplay = Assert.Single(await server.Diagnose());
        await server.Follow(behindReplay);
        await server.Bash("replica waiting 1");
        Finding behindLeader = Assert.Single(await server.Diagnose());
        await server.Follow(behindLeader);

        Assert.Matches(
            "^patroni-b .*public.orders.*last statement: TABLE orders.*queued behind WAL replay",
            $"{behindReplay.Where} {behindReplay.What}"
        );
        Assert.Matches(@"^patroni-b .*ALTER TABLE orders ADD note text;\) on patroni-a", $"{behindLeader.Where} {behindLeader.What}");
        await server.Bash("root -c 'SELECT pg_switch_wal()'; replica waiting 0");
    }

    [LongFact]
    public async Task A_commit_that_waits_for_a_replica_is_not_blamed()
    {
        await using ActivityServer server = await ActivityServer.Start();
        await server.Bash(
            """
            echo 'synchronous_standby_names = absent' >>/tmp/a/postgresql.conf; pg_ctl -D /tmp/a -sw stop; start a 127.0.0.1
            hold commit 'TRUNCATE orders'; sessions 1 "wait_event = 'SyncRep'"
            hold reader 'TABLE orders'; stalled
            """
        );

        Assert.Empty(await server.Diagnose());
    }

    [LongFact]
    public async Task A_busy_server_has_no_finding()
    {
        await using ActivityServer server = await ActivityServer.Start();
        await server.Bash(
            """
            pgbench -iq &>/dev/null; sql -c 'CREATE TABLE items ()'
            hold report 'BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT pg_advisory_lock(1) FROM orders LEFT JOIN items ON true'; idle report
            for worker in 1 2 3; do hold worker 'SELECT pg_advisory_lock(1)'; done
            hold index 'CREATE INDEX CONCURRENTLY ON orders (id)'; waiting 4
            hold vacuum 'VACUUM orders'; waiting 5; stalled
            pgbench -n -c 20 -R 200 -T 500 &>/dev/null &
            while :; do sql -c "SET lock_timeout = '2s'" -c 'TRUNCATE items' || true; done &>/dev/null &
            while :; do sql -c 'TABLE items' -c 'SELECT pg_sleep(0.1)'; done &>/dev/null &
            sessions 20 "application_name = 'pgbench'"
            """
        );

        for (int reading = 0; reading < 10; reading++)
            Assert.Empty(await server.Diagnose());
    }
}
