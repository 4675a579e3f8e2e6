using System.Text.Json;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Patroni;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>Who leads is what members say, and where none was seen it is unknown.</summary>
public class LeadershipTests
{
    private const string Leading =
        """{"members": [{"name": "a", "role": "leader", "state": "running"}, {"name": "b", "role": "replica", "state": "streaming"}]}""";
    private const string NobodyLeads = """{"members": [{"name": "a", "role": "replica", "state": "running"}]}""";
    private const string Recovering = """{"members": [{"name": "a", "role": "leader", "state": "starting"}]}""";

    private static readonly MemberLife s_replica = new(false, "replica, running");

    /// <param name="view">The view of the member b; null if it cannot read etcd.</param>
    /// <param name="silence">Why the member a did not respond.</param>
    private static Leadership Of(Dictionary<string, MemberLife> states, string? view = null, string? silence = null, params string[] ended)
    {
        var views = JobAnswer.ReadEach(["b"], _ => view is null ? "etcd is away" : null, _ => JsonElement.Parse(view!));
        MemberProbe.Response response = new(new(states, silence is null ? [] : new() { ["a"] = silence }), views);
        return Leadership.Of(
            Observation.Seen(
                MemberProbe.Read(["a", "b"], ended.ToDictionary(static e => e, static _ => "no container of it runs"), new(response))
            )
        );
    }

    [Fact]
    public void Who_leads_is_said_by_the_cluster_and_by_the_member_itself()
    {
        Assert.Equal(new Leadership.Led("a"), Of(new() { ["b"] = s_replica }, Leading));
        // etcd is away, and failsafe mode keeps the leader up.
        Assert.Equal(new Leadership.Led("a"), Of(new() { ["a"] = new(true, "primary, running") }));
    }

    [Fact]
    public void Only_an_answer_of_the_cluster_shows_that_nobody_leads()
    {
        Assert.Contains(
            "no leader in etcd",
            Assert.IsType<Leadership.Leaderless>(Of(new() { ["b"] = s_replica }, NobodyLeads, "x")).Evidence,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "a holds the leader lock, but PostgreSQL is starting",
            Assert.IsType<Leadership.Leaderless>(Of([], Recovering)).Evidence,
            StringComparison.Ordinal
        );
        Assert.IsType<Leadership.Leaderless>(Of(new() { ["a"] = s_replica, ["b"] = new(false, "connection refused") }));
        Assert.IsType<Leadership.Leaderless>(Of([], ended: ["a", "b"])); // By the swarm.
        Assert.IsType<Leadership.Leaderless>(Of(new() { ["a"] = new(false, "primary, stopped") }, ended: "b"));
    }

    [Theory]
    [InlineData("Connection timed out")] // One that does not answer may lead.
    [InlineData("certificate has expired")]
    [InlineData(null)] // It was not asked at all.
    public void A_member_whose_state_could_not_be_read_may_lead(string? silence)
    {
        Leadership.NotSeen notSeen = Assert.IsType<Leadership.NotSeen>(Of(new() { ["b"] = s_replica }, silence: silence));
        Assert.StartsWith("a: ", notSeen.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Where_no_member_could_be_asked_the_leader_is_unknown()
    {
        Assert.Equal(
            new Leadership.NotSeen("the engine refused: no such image"),
            Leadership.Of(Observation.NotSeen<MemberAnswers>("the engine refused: no such image"))
        );
        Assert.IsType<Leadership.NotSeen>(
            Leadership.Of(
                Observation.Seen(
                    MemberProbe.Read(
                        ["a"],
                        new Dictionary<string, string>(),
                        new(null, AgentProtocol.Unfinished, "it did not end within 120 s")
                    )
                )
            )
        );
    }

    [Theory]
    [InlineData("none none none", "Leaderless")]
    [InlineData("unknown unknown unknown", "NotSeen")]
    [InlineData("none led", "Led")]
    [InlineData("unknown none led", "Led")]
    [InlineData("none unknown none", "Leaderless")] // Members that fail come and go.
    public void Nobody_leads_only_after_a_failover_would_be_over_and_by_the_last_look(string looks, string verdict) =>
        VirtualTime.Run(async clock =>
        {
            Queue<string> left = new(looks.Split(' '));
            string last = "";
            Leadership now = await Leadership.WaitAsync(
                clock,
                TimeSpan.FromSeconds(2),
                () =>
                    Task.FromResult<Leadership>(
                        (last = left.TryDequeue(out string? next) ? next : last) switch
                        {
                            "led" => new Leadership.Led("a"),
                            "none" => new Leadership.Leaderless(""),
                            _ => new Leadership.NotSeen(""),
                        }
                    ),
                TestContext.Current.CancellationToken
            );

            Assert.Equal(verdict, now.GetType().Name);
        });
}
