using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Switchovers;
using HAPostgres.Runtime.Workflows.Leaders;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class SwitchoverTests
{
    private const string Healthy = """
        {"members": [
          {"name": "patroni-a", "role": "leader", "state": "running", "timeline": 3},
          {"name": "patroni-b", "role": "replica", "state": "streaming", "timeline": 3, "lag": 0},
          {"name": "patroni-c", "role": "sync_standby", "state": "streaming", "timeline": 3, "lag": 20}], "scope": "orders"}
        """;

    [Fact]
    public void The_synchronous_replica_is_chosen_even_where_another_is_nearer() => Assert.Equal("patroni-c", Choose(Healthy, null).Name);

    [Fact]
    public void Of_two_synchronous_replicas_the_nearer_is_chosen() =>
        Assert.Equal("patroni-b", Choose(Healthy.Replace("\"replica\"", "\"quorum_standby\"", StringComparison.Ordinal), null).Name);

    [Fact]
    public void Without_synchronous_mode_any_streaming_replica_may_lead() =>
        Assert.Equal("patroni-b", CandidateChoice.ForSwitchover(Asynchronous, ClusterView.Parse(Healthy), null).Name);

    [Theory]
    [InlineData("\"leader\"", "\"replica\"", null, ExitCode.Failed, "no leader")]
    [InlineData("\"scope\"", "\"pause\": true, \"scope\"", null, ExitCode.Failed, "maintenance mode")]
    [InlineData("", "", "patroni-x", ExitCode.BadUsage, "no member 'patroni-x'")]
    [InlineData("patroni-c", "patroni-d", "patroni-c", ExitCode.Failed, "patroni-c is down")]
    [InlineData("", "", "patroni-a", ExitCode.BadUsage, "already the leader")]
    [InlineData("", "", "patroni-b", ExitCode.Failed, "not synchronous")]
    [InlineData(
        "sync_standby\", \"state\": \"streaming",
        "sync_standby\", \"state\": \"in archive recovery",
        "patroni-c",
        ExitCode.Failed,
        "not streaming"
    )]
    [InlineData("\"timeline\": 3, \"lag\": 20", "\"timeline\": 2, \"lag\": 20", "patroni-c", ExitCode.Failed, "on timeline 2")]
    [InlineData("\"lag\": 20", "\"lag\": 99999999999", "patroni-c", ExitCode.Failed, "99999999999 bytes")]
    [InlineData("\"lag\": 20", "\"lag\": \"unknown\"", "patroni-c", ExitCode.Failed, "replication lag is unknown")]
    [InlineData("sync_standby", "replica", null, ExitCode.Failed, "No replica can take over")]
    public void The_reason_against_a_switchover_is_given(string good, string bad, string? to, ExitCode code, string words)
    {
        string view = good.Length == 0 ? Healthy : Healthy.Replace(good, bad, StringComparison.Ordinal);
        DeployException refused = Assert.Throws<DeployException>(() => Choose(view, to));
        Assert.Equal(code, refused.ExitCode);
        Assert.Contains(words, refused.Message, StringComparison.Ordinal);
        Assert.NotEmpty(refused.Remedy);
    }

    [Fact]
    public void The_gap_is_what_lies_between_pause_and_resume()
    {
        SwitchoverResult result = new(
            "a",
            "b",
            true,
            [new("paused", TimeSpan.FromSeconds(0.5)), new("resumed", TimeSpan.FromSeconds(1.25))],
            []
        );
        Assert.Equal(TimeSpan.FromSeconds(1.75), result.Gap);
    }

    [Theory]
    [InlineData("refused", ExitCode.Failed, "was not started: reason")]
    [InlineData("behind", ExitCode.Failed, "was not started: reason")]
    [InlineData("rejected", ExitCode.Failed, "Patroni rejected the switchover from a to b: reason")]
    [InlineData("timeout", ExitCode.TimedOut, "timed out: reason")]
    [InlineData("interrupted", ExitCode.TimedOut, "failed: reason")]
    [InlineData(AgentProtocol.NoResponse, ExitCode.Failed, "is unknown")]
    [InlineData(AgentProtocol.Unfinished, ExitCode.Failed, "is unknown")]
    public void A_failure_says_why(string code, ExitCode expected, string words)
    {
        DeployException failure = Switchover.Failure(Example.Topology, new(null, code, "reason"), "a", "b");
        Assert.Equal(expected, failure.ExitCode);
        Assert.Contains(words, failure.Message, StringComparison.Ordinal);
    }

    private static ClusterTopology Asynchronous { get; } =
        Example.Topology with
        {
            Patroni = Example.Topology.Patroni with { SynchronousMode = SynchronousMode.Off },
        };

    private static MemberView Choose(string view, string? to) =>
        CandidateChoice.ForSwitchover(Example.Topology, ClusterView.Parse(view), to);
}
