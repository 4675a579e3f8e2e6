using Docker.DotNet.Models;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Probes;
using HAPostgres.Runtime.Proxies;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class ActivityFindingsTests
{
    private const string Pooler = "10.0.0.3";
    private const string Proxy = "10.0.0.4";
    private const string Locked = "waiting for a lock";
    private const string Idle = "idle in transaction";

    private static readonly ClusterTopology s_topology = ManifestCompiler
        .Compile(
            new(
                "cluster.hapg.json",
                """
                { "name": "orders", "hosts": ["a", "b", "c"], "haproxy": { "hosts": ["a"], "maxDirectConnections": 20 },
                  "patroni": { "slots": [{ "name": "archive" }] }, "postgres": { "parameters": { "max_wal_size": "1GB" } } }
                """
            )
        )
        .Topology!;

    private static readonly Backend s_holder = new("patroni-a", 7, "re\u001bport", "shop", Idle, 95, "TABLE orders");
    private static readonly LockQueue s_queue = new([s_holder], s_holder with { Pid = 8 }, true, "public.orders", 40, true, 30);
    private static readonly ConnectionUse s_full = new("server", "", 487, 500, 13);

    [Theory]
    [InlineData("server", 450, 500, 13, Proxy, null)]
    [InlineData("server", 451, 500, 13, Proxy, "Warning the leader uses 451 of 500 connections")]
    [InlineData("server", 487, 500, 13, Pooler, "Problem the leader uses 487 of 500 connections")]
    [InlineData("server", 43, 50, 7, Proxy, "Problem the leader uses 43 of 50 connections")]
    [InlineData("role", 90, 100, 0, Proxy, null)]
    [InlineData("role", 91, 100, 0, Proxy, "Warning role shop uses 91 of 100 connections")]
    [InlineData("database", 3, 3, 0, Pooler, "Warning database shop uses 3 of 3 connections")]
    [InlineData("database", 3, 3, 0, Proxy, "Problem database shop uses 3 of 3 connections")]
    public void Connections_near_a_limit_are_reported(string scope, int used, int limit, int reserved, string from, string? expected)
    {
        MemberActivity leader = new() { Connections = [new(scope, "shop", used, limit, reserved)], Clients = [Clients(from, Idle)] };

        Finding? finding = Diagnose(With(leader)).SingleOrDefault();

        Assert.Equal(expected, finding is null ? null : $"{finding.Severity} {finding.Where} {finding.What.Split(" (")[0]}");
    }

    [Theory]
    [InlineData(Locked, "lock-queue")]
    [InlineData(Idle, null)]
    public void A_lock_queue_explains_exhaustion_only_if_the_holders_of_the_connections_wait_in_it(string state, string? cause)
    {
        ClusterState cluster = With(
            new()
            {
                Queues = [s_queue],
                Connections = [s_full],
                Clients = [Clients(Pooler, state)],
            }
        ) with
        {
            Poolers = Poolers(new(100, 100, [new("shop", "shop", 50, 3, 20, 20)])),
            PoolerLogins = Observation.Seen(new Dictionary<string, string> { ["a"] = "no response" }),
            Database = Observation.NotSeen<DatabaseFacts>("too many clients"),
        };

        Dictionary<string, string?> causes = Diagnose(cluster).ToDictionary(static f => f.Id, static f => f.Cause?.Id);

        Assert.All(["connections", "pool-exhausted", "pooler-clients"], id => Assert.Equal(cause, causes[id]));
        Assert.All(["pooler-login", "unread"], id => Assert.Equal(cause ?? "connections", causes[id]));
    }

    [Fact]
    public void A_lock_on_a_table_explains_no_unrelated_symptom()
    {
        ClusterState cluster = With(new() { Queues = [s_queue] }, new() { Connections = [s_full], Clients = [Clients(Proxy, Locked)] }) with
        {
            PoolerLogins = Observation.Seen(new Dictionary<string, string> { ["a"] = "connection refused" }),
            Etcd = Observation.NotSeen<IReadOnlyList<EtcdView>>("no response"),
        };

        Finding[] findings = Diagnose(cluster);

        Assert.Equal(["lock-queue", "connections", "pooler-login", "unread"], findings.Select(static f => f.Id));
        Assert.All(findings, static f => Assert.Null(f.Cause));
        Assert.Contains(@"role re\u001bport", findings[0].What, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, false, "Warning")]
    [InlineData(1, true, "Problem")]
    [InlineData(2, false, "Problem")]
    public void A_single_waiter_is_a_problem_only_if_a_table_is_unavailable(int waiters, bool blocksTable, string severity)
    {
        MemberActivity leader = new() { Queues = [s_queue with { Waiters = waiters, BlocksTable = blocksTable }] };

        Assert.Equal(severity, $"{Assert.Single(Diagnose(With(leader))).Severity}");
    }

    [Fact]
    public void The_advice_bypasses_the_proxies_if_all_are_full()
    {
        Finding[] findings = Diagnose(With(new() { Queues = [s_queue], Clients = [Clients(Proxy, Locked) with { Count = 20 }] }));

        Assert.Equal([("lock-queue", null), ("proxy-connections", "lock-queue")], findings.Select(static f => (f.Id, f.Cause?.Id)));
        Assert.Null(findings[0].Command);
        Assert.Matches(@"on a: docker exec .*orders_patroni-a\) psql -p 5432 -c 'SELECT pg_terminate_backend\(7\)'", findings[0].Remedy);
    }

    [Theory]
    [InlineData(3, 29, 1, null)]
    [InlineData(3, 30, 1, "3 sessions of role shop in database shop (idle in transaction)")]
    [InlineData(3, 1, 10, "3 sessions of role shop in database shop (idle in transaction)")]
    [InlineData(0, 10, 10, "gets no server connection")]
    public void A_pool_is_exhausted_if_it_is_stuck_or_its_clients_wait_long(int servers, int wait, int silence, string? end)
    {
        ClusterState cluster = With(new() { Clients = [Clients(Pooler, Idle), Clients(Proxy, Idle)] }) with
        {
            Poolers = Poolers(new(20, 100, [new("shop", "shop", 9, servers, wait, silence)])),
        };

        Assert.Equal(end is null ? [] : [true], Diagnose(cluster).Select(f => f.What.EndsWith(end!, StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("old", 0, null, "on b: docker exec")]
    [InlineData("old", null, 0, "run 'psql --user postgres -- -c 'SELECT pg_drop_replication_slot($$old$$)''")]
    [InlineData("patroni_c", null, 0, "Bring back")]
    [InlineData("archive", null, 0, "remove it from patroni.slots")]
    [InlineData("archive", 500, null, null)]
    [InlineData("patroni_a", 500, null, null)]
    [InlineData("patroni_c", 5000, 4900, "Bring back")]
    [InlineData("patroni_c", 5000, null, "does not advance")]
    public void An_inactive_slot_is_reported_unless_it_is_a_copy_that_advances(string name, int? replica, int? leader, string? advice)
    {
        Finding[] findings = Diagnose(With(Retaining(leader), Retaining(replica)));

        Assert.Equal(advice is null ? [] : [true], findings.Select(f => f.Remedy.Contains(advice!, StringComparison.Ordinal)));

        MemberActivity Retaining(int? megabytes) => new() { Slots = megabytes is { } size ? [new(name, false, (long)size << 20)] : [] };
    }

    [Fact]
    public void The_slot_of_a_deployed_member_is_not_to_be_dropped_after_the_manifest_has_lost_the_member()
    {
        PatroniMember leaving = s_topology.Patroni.Members[^1];
        ClusterTopology edited = s_topology with
        {
            Patroni = s_topology.Patroni with { Members = new(s_topology.Patroni.Members.SkipLast(1)) },
        };
        MemberActivity leader = new() { Slots = [new(leaving.SlotName, false, 1 << 20)] };

        var findings = Findings.Of(edited, With(leader) with { DeployedTopologies = [s_topology] });

        Assert.Contains("Bring back", findings.Single(static f => f.Id == "slot-inactive").Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public void A_lost_slot_is_a_problem_and_is_not_also_reported_as_inactive()
    {
        MemberActivity replica = new() { Slots = [new("changes", false, 5000L << 20)] };

        Finding finding = Assert.Single(Diagnose(With(replica with { LostSlots = ["changes"] }, replica)));

        Assert.Equal(("slot-lost", Severity.Problem, true), (finding.Id, finding.Severity, finding.NeedsPerson));
    }

    [Theory]
    [InlineData(79, 50, null)]
    [InlineData(85, 4, null)]
    [InlineData(85, 5, "Warning")]
    [InlineData(98, 2, "Problem")]
    [InlineData(100, 0, null)]
    [InlineData(100, 30, "Problem")]
    public void Temporary_files_are_the_cause_only_if_they_fill_the_disk(int used, int temporary, string? severity)
    {
        DiskUse disk = new(s_topology.Patroni.Members[0].DataDirectory, used, 1) { Bytes = 100 << 20 };
        ClusterState cluster = With(new() { Temporary = [new(s_holder, 1 + (temporary << 20))] }) with
        {
            Hosts = new() { ["a"] = Observation.Seen(new HostFacts("a", [disk], new Dictionary<string, string>(), 0)) },
        };

        Assert.Equal(severity, Diagnose(cluster).SingleOrDefault(static f => f.Id == "disk-space")?.Cause?.Severity.ToString());
    }

    [Theory]
    [InlineData(
        "LOG:  client backend (PID 42) was terminated by signal 9: Killed",
        5,
        1,
        "process 42 .* signal 9.*out of memory.*work_mem"
    )]
    [InlineData("LOG:  server process (PID 42) was terminated by signal 9: Killed", 5, 0, "signal 9\\. .*pg_terminate_backend")]
    [InlineData("LOG:  server process (PID 42) was terminated by signal 11: Segmentation fault", 5, 1, "signal 11\\. (What to do: )?Run")]
    [InlineData("LOG:  server process (PID 42) was terminated by signal 9: Killed", 61, 1, null)]
    [InlineData("ERROR:  LOG:  server process (PID 42) was terminated by signal 9", 5, 1, null)]
    public void Doctor_and_status_report_a_crash_that_Patroni_followed_with_a_restart(string line, int minutes, int kills, string? text) =>
        Run(async cluster =>
        {
            DateTimeOffset now = new(2099, 1, 1, 12, 0, 0, TimeSpan.Zero);
            cluster.Activity.Members["patroni-b"] = new() { Recovery = new(now, null, now.AddMinutes(-1), kills) };
            string task = cluster.Swarm.RunningTasks("orders_patroni-b")[0];
            cluster.Swarm.Log("orders_patroni-b", $"{now.AddMinutes(-minutes):s}Z com.docker.swarm.task.id={task} [1] {line}");

            foreach (var command in new[] { DoctorCommand.Definition, StatusCommand.Definition })
            {
                CommandAnswer answer = await cluster.RunAsync(command);
                string output = $"{answer.Said}{answer.Json}";

                Assert.Equal(text is not null, output.Contains("reset all sessions at 2099-01-01 11:55:00Z", StringComparison.Ordinal));
                Assert.Matches(text ?? "", output);
            }
        });

    [Fact]
    public void A_member_that_cannot_be_read_is_reported_once_and_does_not_hide_the_others() =>
        Run(static async cluster =>
        {
            cluster.Activity.Members["patroni-a"] = new() { Queues = [s_queue] };
            cluster.Activity.Unreadable.Add("patroni-b");
            cluster.Patroni.Work.Unreadable.Add("patroni-b");

            CommandAnswer answer = await cluster.RunAsync(DoctorCommand.Definition);

            Assert.Equal(["lock-queue", "unread"], answer.Problems().Select(static f => f.GetProperty("id").GetString()));
            Assert.EndsWith("-c 'SELECT pg_terminate_backend(7)'", $"{answer.Json[0].GetProperty("command")}", StringComparison.Ordinal);
        });

    [Fact]
    public void Doctor_does_not_log_in_to_the_databases_while_a_catalog_is_locked() =>
        Run(static async cluster =>
        {
            cluster.Activity.Members["patroni-a"] = new() { Queues = [s_queue with { Relation = "pg_catalog.pg_class" }] };
            cluster.Refuse(AgentJobAttribute.Of(new DeclaredObjects.ReadObjects([], [], Standby: false)).Purpose);

            CommandAnswer answer = await cluster.RunAsync(DoctorCommand.Definition);

            Assert.Equal(["lock-queue"], answer.Problems().Select(static f => f.GetProperty("id").GetString()));
        });

    private static void Run(Func<InMemoryCluster, Task> test) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, InMemoryRun.Monitored);
            await test(cluster);
        });

    private static ClientGroup Clients(string address, string state) => new("shop", 16400, "shop", 16401, address, state, 3);

    private static Observation<IReadOnlyList<PoolerState>> Poolers(PoolerLoad load) =>
        Observation.Seen<IReadOnlyList<PoolerState>>([new(Pooler, "active", load)]);

    /// <summary>The swarm has only a pooler and a proxy, on the host a.</summary>
    private static ClusterState With(MemberActivity leader, MemberActivity? replica = null)
    {
        Dictionary<string, MemberActivity> members = new()
        {
            ["patroni-a"] = leader with { Primary = true },
            ["patroni-b"] = replica ?? new(),
        };
        Dictionary<string, string> addresses = new() { ["orders_pgbouncer"] = Pooler, ["orders_haproxy"] = Proxy };
        return new()
        {
            Activity = Observation.Seen(new Readings<MemberActivity>(members, [])),
            Members = Observation.Seen(ClusterView.Parse("""{"members": [{"name": "patroni-a", "role": "leader", "state": "running"}]}""")),
            Services =
            [
                .. addresses.Keys.Select(static name => new SwarmService
                {
                    ID = name,
                    Spec = new() { Name = name },
                }),
            ],
            Tasks =
            [
                .. addresses.Select(static service => new TaskResponse
                {
                    ServiceID = service.Key,
                    DesiredState = TaskState.Running,
                    NetworksAttachments = [new() { Addresses = [$"{service.Value}/24"] }],
                }),
            ],
        };
    }

    /// <summary>Omits the findings about the incomplete swarm.</summary>
    private static Finding[] Diagnose(ClusterState state) =>
        [
            .. Findings
                .Of(s_topology, state)
                .Where(static f =>
                    f.Id is "lock-queue" or "slot-inactive" or "slot-lost" or "disk-space" or "unread"
                    || f.Id.Contains("pool")
                    || f.Id.Contains("connections")
                ),
        ];
}
