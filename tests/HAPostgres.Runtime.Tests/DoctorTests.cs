using Docker.DotNet.Models;
using HAPostgres.Objects;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Probes;
using HAPostgres.Runtime.Proxies;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class DoctorTests
{
    private static readonly DateTimeOffset s_now = new(2026, 11, 24, 12, 0, 0, TimeSpan.Zero);

    private static readonly ClusterView s_healthy = ClusterView.Parse(
        """
        {"members": [
          {"name": "patroni-a", "role": "leader", "state": "running", "timeline": 3},
          {"name": "patroni-b", "role": "sync_standby", "state": "streaming", "timeline": 3, "lag": 0},
          {"name": "patroni-c", "role": "replica", "state": "streaming", "timeline": 3, "lag": 0}]}
        """
    );

    private static ClusterState HealthyState { get; } =
        new()
        {
            At = s_now,
            Secrets = Example.Topology.Secrets.Select(static s => s.Name).ToHashSet(),
            Members = Observation.Seen(s_healthy),
            Etcd = Observation.Seen<IReadOnlyList<EtcdView>>([]),
            StoredAsLearners = Observation.Seen<IReadOnlyList<string>>([]),
            Poolers = Observation.Seen<IReadOnlyList<PoolerState>>([new PoolerState("10.0.0.3", "active")]),
            Database = Observation.Seen(Facts([])),
        };

    private static Upkeep Healthy { get; } = new();

    [Theory]
    [InlineData(5, true)]
    [InlineData(29, true)]
    [InlineData(30, false)]
    [InlineData(60, false)]
    public void A_short_swarm_heartbeat_is_reported_with_what_a_longer_one_costs(int seconds, bool told)
    {
        IReadOnlyList<Finding> findings = Seeing(Healthy with { Heartbeat = TimeSpan.FromSeconds(seconds) });

        Assert.Equal(told ? 1 : 0, findings.Count);
        Assert.All(findings, static f =>
            Assert.Contains("--dispatcher-heartbeat 30s' to tolerate 60s to 90s", f.Remedy, StringComparison.Ordinal)
        );
        Assert.All(findings, static f => Assert.Contains("other stacks", f.Remedy, StringComparison.Ordinal));
    }

    private static IReadOnlyList<Finding> Seeing(Func<ClusterState, ClusterState> change) =>
        Findings.Of(Example.Topology, change(HealthyState));

    private static IReadOnlyList<Finding> Seeing(Upkeep facts) => Seeing(c => c with { Upkeep = Observation.Seen(facts) });

    private static DatabaseFacts Facts(IReadOnlyList<string> collations) => new(collations, new ArchiveQueue(0, TimeSpan.Zero), "1");

    private static IReadOnlyList<Finding> Seeing(ClusterView view) => Seeing(c => c with { Members = Observation.Seen(view) });

    private static IReadOnlyList<Finding> Seeing(EtcdView member) =>
        Seeing(c => c with { Etcd = Observation.Seen<IReadOnlyList<EtcdView>>([member]) });

    private static IReadOnlyList<Finding> Seeing(PoolerState pooler) =>
        Seeing(c => c with { Poolers = Observation.Seen<IReadOnlyList<PoolerState>>([pooler]) });

    private static IReadOnlyList<Finding> Seeing(DatabaseFacts database) => Seeing(c => c with { Database = Observation.Seen(database) });

    private static IReadOnlyList<Finding> Seeing(ClusterCertificate certificate) =>
        Seeing(c => c with { Certificates = Observation.Seen<IReadOnlyList<ClusterCertificate>>([certificate]) });

    private static ClusterCertificate Certificate(string file, DateTimeOffset ends) => new(file, file, [], file, "authority", [], ends);

    private static IReadOnlyList<Finding> Seeing(HostFacts host) =>
        Seeing(c => c with { Hosts = new() { ["a"] = Observation.Seen(host) } });

    [Fact]
    public void A_healthy_cluster_has_no_finding() => Assert.Empty(Seeing(Healthy));

    [Theory]
    [InlineData(0L, true)]
    [InlineData(1L, true)]
    [InlineData(2L, false)]
    [InlineData(-1L, false)] // All of them.
    public void A_swarm_that_forgets_failed_tasks_is_reported(long limit, bool told) =>
        Assert.Equal(told ? 1 : 0, Seeing(Healthy with { TaskHistory = limit }).Count);

    [Fact]
    public void Every_fault_is_found_with_a_remedy()
    {
        string first = Example.Topology.Secrets[0].Name;
        (IReadOnlyList<Finding> Findings, Severity Severity, string Words)[] faults =
        [
            (Seeing(s_healthy with { Paused = true }), Severity.Warning, "maintenance mode"),
            (Seeing(new ClusterView([.. s_healthy.Replicas], false)), Severity.Problem, "no leader"),
            (
                Seeing(With("patroni-a", static m => m with { State = "starting" })),
                Severity.Problem,
                "not running on the leader (state starting)"
            ),
            (Seeing(new ClusterView([.. s_healthy.Members.Take(2)], false)), Severity.Problem, "is down"),
            (Seeing(With("patroni-c", static m => m with { State = "starting" })), Severity.Problem, "not streaming"),
            (Seeing(With("patroni-c", static m => m with { Timeline = 2 })), Severity.Problem, "on timeline 2"),
            (Seeing(With("patroni-c", static m => m with { Lag = 1L << 30 })), Severity.Warning, "replication lag"),
            (Seeing(With("patroni-b", static m => m with { Role = "replica" })), Severity.Warning, "0 of 1 replicas are synchronous"),
            (Seeing(With("patroni-a", static m => m with { PendingRestart = true })), Severity.Advice, "require a restart"),
            (Seeing(new EtcdView("etcd-a", "a", false, false, null, "")), Severity.Problem, "quorum"),
            (Seeing(new EtcdView("etcd-a", "a", true, false, Example.Topology.Etcd.QuotaBackend, "")), Severity.Warning, "near the quota"),
            (
                Seeing(new EtcdView("etcd-a", "a", true, true, null, "") { Alarms = EquatableArray.Of("NOSPACE") }),
                Severity.Problem,
                "NOSPACE"
            ),
            (
                Seeing(static c => c with { StoredAsLearners = Observation.Seen<IReadOnlyList<string>>(["etcd-a"]) }),
                Severity.Warning,
                "would lose its vote"
            ),
            (Seeing(new PoolerState("10.0.0.3", "paused")), Severity.Problem, "queries are waiting"),
            (Seeing(new PoolerState("10.0.0.3", "resumed")), Severity.Warning, "has been resumed"),
            (
                Seeing(static c =>
                    c with
                    {
                        Objects = Observation.Seen(new DeclaredObjects(new Dictionary<ItemKey, string>(), Follows: false)),
                    }
                ),
                Severity.Warning,
                "database template1 open to every role: no"
            ),
            (Seeing(Facts([]) with { Libraries = "" }), Severity.Warning, "does not load the module hapostgres_commit"),
            (Seeing(Facts(["shop"])), Severity.Problem, "REFRESH COLLATION VERSION"),
            (Seeing(c => c with { Secrets = c.Secrets.Except([first]).ToHashSet() }), Severity.Problem, "secret is missing"),
            (
                Seeing(static c => c with { Secrets = c.Secrets.Append("orders_superuser_password_v0").ToHashSet() }),
                Severity.Advice,
                "docker secret rm"
            ),
            (Seeing(Certificate("ca.crt", s_now.AddDays(-1))), Severity.Problem, "expired on 2026-11-23"),
            (Seeing(Certificate("ca.crt", s_now.AddDays(9))), Severity.Warning, "'certs rotate-ca'"),
            (Seeing(Certificate("pgbouncer.crt", s_now.AddDays(9))), Severity.Warning, "in 9 days"),
            (Seeing(Certificate("pgbouncer.crt", s_now.AddDays(9))), Severity.Warning, "'certs renew'"),
            (Seeing(Healthy with { OpenPorts = [new OpenPort("a", 7946)] }), Severity.Warning, "7946/tcp is reachable"),
            (Seeing(Healthy with { Heartbeat = TimeSpan.FromSeconds(5) }), Severity.Advice, "10s to 15s"),
            (Seeing(Healthy with { Leftovers = ["orders-api-1"] }), Severity.Advice, "leftover job"),
            (Seeing(Host(disk: new DiskUse("/data", 91, 3))), Severity.Problem, "91% full"),
            (Seeing(Host(disk: new DiskUse("/data", 10, 85))), Severity.Warning, "85% of the inodes"),
            (Seeing(Host(clock: -7)), Severity.Warning, "7.0 s behind"),
            (Seeing(Host(setting: "vm.swappiness", value: "60")), Severity.Advice, "vm.swappiness is 60"),
            (Seeing(Host(setting: "vm.overcommit_memory", value: "0")), Severity.Advice, "may kill PostgreSQL"),
            (Seeing(Host(setting: "transparent_hugepage", value: "always")), Severity.Advice, "madvise"),
            (
                Seeing(static c => c with { Etcd = Observation.NotSeen<IReadOnlyList<EtcdView>>("no answer") }),
                Severity.Problem,
                "could not read etcd: no answer"
            ),
            (
                Seeing(static c => c with { Hosts = new() { ["a"] = Observation.NotSeen<HostFacts>("no answer") } }),
                Severity.Problem,
                "a: no answer"
            ),
            (
                Waiting("no suitable node (1 node not available for new tasks)"),
                Severity.Problem,
                "0 of 1 tasks are running: no suitable node (1 node not available for new tasks) Swarm starts"
            ),
            (Waiting(""), Severity.Problem, "0 of 1 tasks are running Run 'logs patroni-a'"),
        ];
        Assert.All(faults, static fault =>
            Assert.Contains(fault.Findings, f =>
                f.Severity == fault.Severity
                && $"{f.What} {f.Remedy}".Contains(fault.Words, StringComparison.Ordinal)
                && f.Remedy.Length > 0
            )
        );
    }

    [Fact]
    public void A_hosts_clock_is_judged_by_when_it_was_read()
    {
        double clock = s_now.ToUnixTimeSeconds() + 10.5;
        Assert.Equal(0, HostFacts.Skew(clock, s_now, s_now.AddSeconds(11)));
        Assert.Equal(5.5, HostFacts.Skew(clock, s_now, s_now.AddSeconds(5)), 3);
        Assert.Equal(-9.5, HostFacts.Skew(clock, s_now.AddSeconds(20), s_now.AddSeconds(25)), 3);
    }

    /// <summary>A member's task that no node has taken yet.</summary>
    private static IReadOnlyList<Finding> Waiting(string reason) =>
        Seeing(c =>
            c with
            {
                Services =
                [
                    new()
                    {
                        ID = "1",
                        Spec = new() { Name = $"{Example.Topology.Name}_patroni-a" },
                        ServiceStatus = new() { DesiredTasks = 1 },
                    },
                ],
                Tasks =
                [
                    new()
                    {
                        ServiceID = "1",
                        Status = new() { State = TaskState.Pending, Err = reason },
                    },
                ],
            }
        );

    private static ClusterView With(string name, Func<MemberView, MemberView> change) =>
        s_healthy with
        {
            Members = [.. s_healthy.Members.Select(m => m.Name == name ? change(m) : m)],
        };

    private static HostFacts Host(DiskUse? disk = null, string setting = "vm.swappiness", string value = "1", double clock = 0) =>
        new("a", disk is null ? [] : [disk], new Dictionary<string, string> { [setting] = value }, clock);
}
