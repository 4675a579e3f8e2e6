using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Proxies;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>A gate is closed by a finding that <c>doctor</c> also reports, or by a part of the state that is unknown.</summary>
public class GateTests
{
    private const string Leader = "patroni-a:leader:running";
    private const string Synchronous = "patroni-b:sync_standby:streaming";

    public static TheoryData<string> Gates => [.. All.Keys];

    private static Dictionary<string, Gate> All =>
        new()
        {
            ["leader"] = Gate.Leader,
            ["leader or maintenance"] = Gate.Leader.OrMaintenance(),
            ["members"] = Gate.MembersExcept(static _ => true),
            ["quorum"] = Gate.Quorum,
            ["failover"] = Gate.Failover,
            ["serving"] = Gate.Serving("patroni-b"),
            ["etcd"] = Gate.EtcdExcept(static _ => true),
            ["etcd members"] = Gate.EtcdMembers(1),
            ["ports"] = Gate.Ports,
        };

    [Theory, MemberData(nameof(Gates))]
    public void A_part_that_was_not_read_or_could_not_be_read_closes_the_gate(string name)
    {
        ClusterState failed = new()
        {
            Members = Observation.NotSeen<ClusterView>("timeout"),
            Etcd = Observation.NotSeen<IReadOnlyList<EtcdView>>("timeout"),
            Ports = Observation.NotSeen<IReadOnlyList<PortResult>>("timeout"),
        };

        Assert.EndsWith(": not read yet", All[name].Obstacle(Example.Topology, new ClusterState())?.Quote, StringComparison.Ordinal);
        Assert.EndsWith(": timeout", All[name].Obstacle(Example.Topology, failed)?.Quote, StringComparison.Ordinal);
    }

    /// <param name="members">Each has a name, a role, a state, and optionally a timeline and a lag in MB.</param>
    [Theory]
    [InlineData($"{Leader} {Synchronous} patroni-c:replica:streaming", "", null)]
    [InlineData($"{Leader} {Synchronous} patroni-c:replica:streaming:1:9", "", null)]
    [InlineData($"{Leader} {Synchronous} patroni-c:replica:streaming:1:900", "", "lag patroni-c")]
    [InlineData($"{Leader} {Synchronous} patroni-c:replica:streaming:2:0", "", "timeline patroni-c")]
    [InlineData($"{Leader} {Synchronous} patroni-c:replica:starting", "", "not-streaming patroni-c")]
    [InlineData($"{Leader} {Synchronous} patroni-c:replica:starting", "patroni-c", null)]
    [InlineData($"{Leader} {Synchronous}", "", "member-down patroni-c")]
    [InlineData($"{Leader} {Synchronous}", "patroni-c", null)]
    [InlineData($"{Leader} patroni-b:replica:streaming", "patroni-c", "synchronous patroni")]
    [InlineData(Leader, "patroni-b patroni-c", null)] // No replica can become synchronous.
    [InlineData($"patroni-a:leader:starting {Synchronous}", "patroni-a patroni-c", "leader-down patroni-a")]
    [InlineData(Synchronous, "patroni-a patroni-c", "no-leader patroni")]
    [InlineData($"old:leader:running patroni-a:replica:streaming {Synchronous} patroni-c:replica:streaming", "", null)]
    public void The_members_must_be_healthy_unless_they_may_be_away(string members, string away, string? obstacle)
    {
        ClusterState state = new() { Members = Observation.Seen(new ClusterView([.. members.Split(' ').Select(Member)], false)) };

        AssertObstacle(obstacle, Gate.MembersExcept(away.Split(' ').Contains), state);
    }

    [Theory]
    [InlineData("yyy", "", null)]
    [InlineData("yny", "etcd-b", null)]
    [InlineData("yny", "etcd-a", "etcd-unhealthy etcd-b")]
    [InlineData("yy!", "etcd-c", "etcd-alarm etcd")]
    public void The_etcd_members_must_be_healthy_unless_they_may_be_away(string healthy, string away, string? obstacle) =>
        AssertObstacle(obstacle, Gate.EtcdExcept(away.Equals), Etcd(healthy));

    [Theory, InlineData("yyn", 2, null), InlineData("ynn", 2, "etcd-unhealthy etcd-b"), InlineData("ynn", 1, null)]
    public void A_number_of_healthy_etcd_members_can_be_enough(string healthy, int least, string? obstacle) =>
        AssertObstacle(obstacle, Gate.EtcdMembers(least), Etcd(healthy));

    [Theory, InlineData("Answers", null), InlineData("InsideOnly", null), InlineData("Silent", "ports-silent ports")]
    public void A_port_must_respond_at_least_inside_the_swarm(string result, string? obstacle)
    {
        PortResult port = new("b", "", 5000, "primary", Enum.Parse<PortState>(result), "refused");

        AssertObstacle(obstacle, Gate.Ports, new() { Ports = Observation.Seen<IReadOnlyList<PortResult>>([port]) });
    }

    [Theory]
    [InlineData("orders_haproxy", 3, 3, null)]
    [InlineData("orders_haproxy", 2, 3, "orders_haproxy: 2 of 3 tasks are running")]
    [InlineData("orders_haproxy", 0, 0, "orders_haproxy: the service has no tasks")]
    [InlineData("orders_other", 1, 1, "orders_haproxy: the service has no tasks")]
    public void A_service_must_exist_and_run_all_its_tasks(string name, ulong running, ulong desired, string? quote)
    {
        SwarmService service = new()
        {
            Spec = new() { Name = name },
            ServiceStatus = new() { RunningTasks = running, DesiredTasks = desired },
        };

        Assert.Equal(quote, Gate.Services(["orders_haproxy"]).Obstacle(Example.Topology, new ClusterState { Services = [service] })?.Quote);
    }

    private static void AssertObstacle(string? expected, Gate gate, ClusterState state)
    {
        Finding? obstacle = gate.Obstacle(Example.Topology, state);

        Assert.Equal(expected, obstacle is null ? null : $"{obstacle.Id} {obstacle.Where}");
        if (obstacle is not null)
            Assert.Contains(obstacle.Quote, Findings.Of(Example.Topology, state).Select(static f => f.Quote));
    }

    /// <param name="healthy">One letter per member: y, n, or ! for a healthy member with an alarm.</param>
    private static ClusterState Etcd(string healthy) =>
        new()
        {
            Etcd = Observation.Seen<IReadOnlyList<EtcdView>>([
                .. healthy.Select(
                    static (h, i) =>
                        new EtcdView($"etcd-{"abc"[i]}", "", h != 'n', false, null, "")
                        {
                            Alarms = Enumerable.Repeat("NOSPACE", h == '!' ? 1 : 0).ToEquatableArray(),
                        }
                ),
            ]),
        };

    private static MemberView Member(string text)
    {
        string[] parts = [.. text.Split(':'), "1", "0"];
        return new(parts[0], parts[1], parts[2], long.Parse(parts[3], null), long.Parse(parts[4], null) << 20, false);
    }
}
