using System.Text;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Swarm;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>Who leads is what members say, and where none was seen it is unknown.</summary>
public class LeadershipTests
{
    private const string Leading =
        """{"members": [{"name": "a", "role": "leader", "state": "running"}, {"name": "b", "role": "replica", "state": "streaming"}]}""";
    private const string NobodyLeads = """{"members": [{"name": "a", "role": "replica", "state": "running"}]}""";
    private const string Recovering = """{"members": [{"name": "a", "role": "leader", "state": "starting"}]}""";

    private static string Line(string kind, string member, string text) =>
        $"{kind}|{member}|{Convert.ToBase64String(Encoding.UTF8.GetBytes(text))}";

    private static string Answers(string member, string role, string state) =>
        Line($"member|{member}", "answers", $$"""{"role": "{{role}}", "state": "{{state}}"}""");

    private static Leadership Of(string[] lines, params string[] ended) =>
        Leadership.Of(
            Observation.Seen(
                MemberProbe.Read(
                    ["a", "b"],
                    ended.ToDictionary(static e => e, static _ => "no container of it runs"),
                    new SwarmJobResult(true, 0, string.Join('\n', lines), "")
                )
            )
        );

    [Fact]
    public void Who_leads_is_said_by_the_cluster_and_by_the_member_itself()
    {
        Assert.Equal(new Leadership.Led("a"), Of([Answers("b", "replica", "running"), Line("cluster", "b", Leading)]));
        // etcd is away, and failsafe mode keeps the leader up.
        Assert.Equal(
            new Leadership.Led("a"),
            Of([
                Answers("a", "primary", "running"),
                "blind|a|The requested URL returned error: 502",
                "member|b|unseen|Connection timed out",
            ])
        );
        // Patroni 3.0's word.
        Assert.Equal(new Leadership.Led("a"), Of([Answers("a", "master", "running"), Answers("b", "replica", "running")]));
    }

    [Fact]
    public void Only_an_answer_of_the_cluster_shows_that_nobody_leads()
    {
        Assert.Contains(
            "no leader in etcd",
            Assert
                .IsType<Leadership.Leaderless>(
                    Of(["member|a|silent|x", Answers("b", "replica", "running"), Line("cluster", "b", NobodyLeads)])
                )
                .Evidence,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "a holds the leader lock, but PostgreSQL is starting",
            Assert.IsType<Leadership.Leaderless>(Of([Line("cluster", "b", Recovering)])).Evidence,
            StringComparison.Ordinal
        );
        Assert.IsType<Leadership.Leaderless>(
            Of([Answers("a", "replica", "running"), "member|b|down|refuses connections to Patroni and to PostgreSQL"])
        );
        Assert.IsType<Leadership.Leaderless>(Of([], "a", "b")); // By the swarm.
        Assert.IsType<Leadership.Leaderless>(Of([Answers("a", "primary", "stopped")], "b"));
    }

    [Theory]
    [InlineData("member|a|silent|Connection timed out")] // One that does not answer may lead.
    [InlineData("member|a|silent|SSL certificate problem: certificate has expired")]
    [InlineData("")] // It was not asked at all.
    public void A_member_whose_state_could_not_be_read_may_lead(string line)
    {
        Leadership.NotSeen notSeen = Assert.IsType<Leadership.NotSeen>(
            Of([line, Answers("b", "replica", "running"), "blind|b|etcd is away"])
        );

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
                        new SwarmJobResult(false, -1, "", "it did not end within 120 s")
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
