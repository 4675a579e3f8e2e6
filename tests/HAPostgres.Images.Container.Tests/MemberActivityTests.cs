using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Probes;
using Observation = HAPostgres.Runtime.Observation;

namespace HAPostgres.Images.Tests;

public class MemberActivityTests
{
    [LongTheory]
    [InlineData("SELECT", 7, "patroni-b")]
    [InlineData("ALTER ROLE app CONNECTION LIMIT 3", 3, "role app")]
    [InlineData("ALTER DATABASE app CONNECTION LIMIT 3", 3, "database app")]
    public async Task Exhausted_connections_of_a_replica_are_reported_with_their_holders(string limit, int sessions, string where)
    {
        await using ActivityServer server = await ActivityServer.Start(connections: 10);
        await server.Bash(
            $$"""
            root -c '{{limit}}'; follow
            for i in {1..{{sessions}}}; do replica hold "leak$i" 'BEGIN; SELECT 1'; within grep -q 1 "/tmp/leak$i.out"; done
            ! replica sql -c SELECT
            """
        );

        Finding finding = Assert.Single(await server.Diagnose());

        Assert.Equal(("connections", Severity.Problem, where), (finding.Id, finding.Severity, finding.Where));
        Assert.Contains($"{sessions} sessions of role app in database app (idle in transaction)", finding.What, StringComparison.Ordinal);
        await server.Follow(finding);
        await server.Bash("within replica sql -c SELECT");
    }

    [LongFact]
    public async Task The_session_whose_temporary_files_fill_a_disk_is_the_cause()
    {
        await using ActivityServer server = await ActivityServer.Start();
        await server.Bash(
            """
            sql -c 'CREATE TABLE big AS SELECT g FROM generate_series(1, 1000000) g' -c 'ANALYZE big'; follow
            replica hold cursor 'DECLARE c CURSOR WITH HOLD FOR SELECT g FROM generate_series(1, 300000) g; SELECT 1'
            replica hold join "SET work_mem = '64kB'; SET parallel_setup_cost = 0; SET parallel_tuple_cost = 0;
              SET min_parallel_table_scan_size = 0; SET enable_mergejoin = off;
              SELECT count(pg_sleep(600 + a.g - b.g)::text || 'hunter2') FROM big a JOIN big b USING (g)"
            within grep -q 1 /tmp/cursor.out
            replica await "count(*) > 0 FROM pg_stat_activity WHERE wait_event = 'PgSleep'"
            ls -d /tmp/b/base/pgsql_tmp/*fileset
            """
        );
        ClusterState state = await server.Read();

        Finding[] findings = OnDisk(state, percent: 95);

        Assert.Empty(OnDisk(state, percent: 60));
        Assert.Equal([("temporary-files", null), ("disk-space", "temporary-files")], findings.Select(static f => (f.Id, f.Cause?.Id)));
        Assert.Matches(
            @"of patroni-b take \d+MB .* belong to session \d+ \(role app, database app, active, .*SELECT count",
            findings[0].What
        );
        await server.Follow(findings[0]);
        await server.Bash("within bash -c '! ls -d /tmp/b/base/pgsql_tmp/*fileset'; replica sessions 0 \"application_name = 'join'\"");
        Assert.Equal("disk-space", Assert.Single(OnDisk(await server.Read(), percent: 95)).Id);

        static Finding[] OnDisk(ClusterState state, int percent)
        {
            DiskUse disk = new(ActivityServer.Topology.Patroni.Members[1].DataDirectory, percent, 1) { Bytes = 200 << 20 };
            HostFacts host = new("b", [disk], new Dictionary<string, string>(), 0);
            return ActivityServer.Diagnose(state with { Hosts = new() { ["b"] = Observation.Seen(host) } });
        }
    }

    [LongTheory]
    [InlineData("kill -9 $(root -c \"SELECT pid FROM pg_stat_activity WHERE application_name = 'other'\")", false)]
    [InlineData("! sql -c \"SELECT array_agg(repeat('hunter2', 1000000) || g) FROM generate_series(1, 140) g\"", true)]
    public async Task A_killed_backend_is_reported_and_memory_is_blamed_only_with_evidence(string kill, bool lacksMemory)
    {
        await using ActivityServer server = await ActivityServer.Start(options: ["--memory=300m", "--memory-swap=300m"]);
        await server.Bash("hold other 'BEGIN; SELECT 1'; idle other; await \"pg_postmaster_start_time() < now() - interval '5s'\"");
        Assert.Empty(await server.Diagnose());
        await server.Bash($"{kill}\nwithin grep -q reinitializing /tmp/a.log; await true");
        ClusterState state = await server.Read();
        Finding withoutLog = Assert.Single(ActivityServer.Diagnose(state));
        string log = await server.Bash("sed \"s/^/$(date -u +%FT%T.%NZ) /\" /tmp/a.log");
        Dictionary<string, MemberActivity> members = state.Activity.Known!.Values;
        members[ActivityServer.Primary] = members[ActivityServer.Primary].With(Observation.Seen(CrashLog.Find(log.Split('\n'))));

        Finding finding = Assert.Single(ActivityServer.Diagnose(state));

        Assert.Matches("reset all sessions at 2.*killed or crashed", withoutLog.What);
        Assert.Matches(@"process \d+ was terminated by signal 9", finding.What);
        Assert.Equal(lacksMemory, finding.What.Contains("out of memory", StringComparison.Ordinal));
        Assert.Equal(lacksMemory, finding.What.Contains("array_agg(repeat('...'", StringComparison.Ordinal));
    }

    [LongFact]
    public async Task Slots_on_a_former_leader_are_reported_until_they_are_dropped_there()
    {
        await using ActivityServer server = await ActivityServer.Start();
        await server.Bash(
            """
            root -c "SELECT pg_create_logical_replication_slot('cdc', 'pgoutput'), pg_create_physical_replication_slot('old', true),
              pg_create_physical_replication_slot('patroni_c', true)"
            follow; pg_ctl -D /tmp/a -w stop; pg_ctl -D /tmp/b -w promote; pg_ctl -D /tmp/b -w stop
            mv /tmp/a /tmp/x; mv /tmp/b /tmp/a; mv /tmp/x /tmp/b
            cp /tmp/a/postgresql.auto.conf /tmp/b; touch /tmp/b/standby.signal
            start a 127.0.0.1; start b 127.0.0.2
            sql -c 'CREATE TABLE big AS SELECT g FROM generate_series(1, 100000) g'
            replica await "pg_last_wal_replay_lsn() >= '$(root -c 'SELECT pg_current_wal_lsn()')'"
            """
        );

        Finding[] findings = await server.Diagnose();

        Assert.Equal(["slot cdc", "slot old"], findings.Select(static f => f.Where).Order());
        Assert.All(findings, static f => Assert.Matches(@"retains \d+MB of WAL on patroni-b", f.What));
        foreach (Finding finding in findings)
            await server.Follow(finding);
        Assert.Empty(await server.Diagnose());
    }

    /// <summary>The statement is the one in docs/long-term-operation.md.</summary>
    [LongFact]
    public async Task Analyze_restores_the_counters_that_trigger_autovacuum_after_a_promotion()
    {
        await using ActivityServer server = await ActivityServer.Start();
        const string Dead = "SELECT n_dead_tup FROM pg_stat_user_tables WHERE relname = 'big'";
        Assert.Contains(
            "-c 'ANALYZE'",
            File.ReadAllText(Path.Combine(Example.Root, "docs/long-term-operation.md")),
            StringComparison.Ordinal
        );

        string counters = await server.Bash(
            $$"""
            root -c 'ALTER SYSTEM SET autovacuum = off' -c 'DO $$ BEGIN PERFORM pg_reload_conf(); END $$'; follow
            sql -c 'CREATE TABLE big AS SELECT g FROM generate_series(1, 20000) g' -c 'DELETE FROM big WHERE g % 2 = 0'
            pg_ctl -D /tmp/a -sw stop; pg_ctl -D /tmp/b -sw promote
            replica sql -c "{{Dead}}"
            replica sql -c 'ANALYZE' 2>/dev/null
            replica sql -c "{{Dead}}"
            replica root -c 'ALTER SYSTEM SET autovacuum = on' -c 'ALTER SYSTEM SET autovacuum_naptime = 1'; pg_ctl -D /tmp/b -s reload
            vacuumed() { [[ $(replica sql -c "SELECT autovacuum_count FROM pg_stat_user_tables WHERE relname = 'big'") != 0 ]]; }
            within vacuumed
            """
        );

        Assert.Equal("0\n10000", counters);
    }
}
