using System.Text.Json;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Hosts;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>What the commands do after etcd has lost its record of the cluster.</summary>
public class LostRecordTests
{
    private const string Lost = "etcd has lost the cluster's state";

    private const string NoFailover = """
        { "name": "orders", "hosts": ["a", "b", "c"],
          "patroni": { "members": [{ "host": "a" }, { "host": "b", "noFailover": true }, { "host": "c" }] } }
        """;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 40)];

    [Theory, InlineData(false, "deploy"), InlineData(true, "resume")]
    public void A_serving_primary_is_not_restarted(bool paused, string command) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            string[] starts = [.. cluster.Patroni.Starts];
            cluster.Patroni.Paused = paused;
            cluster.Record.Lose();
            if (paused)
                await cluster.RefusesAsync(ExitCode.Failed, "is in maintenance mode", DeployCommand.Definition, "--yes");
            await cluster.RefusesAsync(ExitCode.Failed, "is running as the leader", FailoverCommand.Definition, "--confirm", "patroni-b");
            Assert.True(cluster.Record.Lost);

            await RepairTests.FollowAdviceAsync(cluster, Lost, command);

            Assert.Equal(starts, cluster.Patroni.Starts);
            Assert.Equal(("patroni-a", false), (cluster.Patroni.Leader, cluster.Patroni.Paused));
        });

    [Theory, InlineData(false), InlineData(true)]
    public void A_later_timeline_wins_over_a_higher_position_and_noFailover_never_leads(bool earlierImage) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, NoFailover);
            cluster.Record.HasEarlierImage = earlierImage;
            Commit(cluster);
            cluster.Record.Write(commits: 0, bytes: 1 << 20);
            await ScaleAsync(cluster, "patroni-a", 0);
            Commit(cluster);
            cluster.Record.Lose();

            await RepairTests.RunAsync(cluster, "deploy");

            Assert.Equal(("patroni-c", 2), (cluster.Patroni.Leader, cluster.Record.Of("patroni-a").Commits));
        });

    [Fact]
    public void A_member_that_cannot_be_examined_is_skipped_only_with_a_typed_confirmation() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Record.Lose();
            cluster.Swarm.SetState("a", "down");

            await Assert.ThrowsAsync<DeployException>(() => cluster.RunAsync(DeployCommand.Definition, "--yes", "--maintenance-unseen"));
            Assert.Matches(
                "no member may lead yet: patroni-a has not been examined\\..* run 'failover'",
                (await cluster.RunAsync(DoctorCommand.Definition)).Said
            );
            await cluster.RefusesAsync(ExitCode.NotConfirmed, "patroni-a could not be examined", FailoverCommand.Definition, "--yes");
            Assert.Null(cluster.Patroni.Leader);

            await cluster.RunAsync(FailoverCommand.Definition, "--confirm", "patroni-b");
            Assert.Equal("patroni-b", cluster.Patroni.Leader);
        });

    [Theory, InlineData(false), InlineData(true)]
    public void Start_elects_the_previous_leader_or_says_why_it_cannot(bool emptied) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            await cluster.StopUntilAsync(CancellationToken.None);
            cluster.Record.Lose();
            if (emptied)
            {
                cluster.Record.Empty("patroni-c");
                await cluster.RefusesAsync(ExitCode.Failed, "patroni-c has no data", StartCommand.Definition);
            }

            await RepairTests.RunAsync(cluster, emptied ? "failover --confirm patroni-a" : "start");

            Assert.Equal("patroni-a", cluster.Patroni.Leader);
        });

    /// <summary>With the image of an earlier release, only the order of hapg's restarts protects the commits.</summary>
    [Theory, MemberData(nameof(Seeds))]
    public void Random_faults_and_deployments_lose_no_acknowledged_commit(int seed) =>
        VirtualTime.Run(async clock =>
        {
            Random random = new(seed);
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, seed % 3 == 0 ? NoFailover : InMemoryRun.Manifest);
            bool earlier = cluster.Record.HasEarlierImage = seed % 4 == 0;
            for (int round = 0; round < 2; round++)
            {
                Commit(cluster);
                for (int fault = random.Next(1, 4); fault > 0; fault--)
                {
                    await InjectAsync(cluster, random, restarts: !earlier);
                    Commit(cluster);
                }
                if (round == 0 || random.Next(2) == 0)
                    cluster.Record.Lose();
                await InjectAsync(cluster, random, restarts: !earlier);
                await TryAsync("deploy --timeout 2min");

                foreach (string host in (string[])["a", "b", "c"])
                    cluster.Swarm.SetState(host, "ready");
                await TryAsync("resume --timeout 2min");
                await RepairTests.RunAsync(cluster, "deploy");
                Assert.All(CommandRun.Members, m => Assert.Equal(cluster.Record.Acknowledged, cluster.Record.Of(m).Commits));
            }

            // A command may be rejected in this state, but must not lose a commit.
            async Task TryAsync(string command)
            {
                Assert.True(await Record.ExceptionAsync(() => RepairTests.RunAsync(cluster, command)) is null or DeployException);
                Commit(cluster);
            }
        });

    [Fact]
    public async Task The_simulator_elects_as_the_image_does()
    {
        var members = RenderedManifest.Of(NoFailover).Topology.Patroni.Members;
        InMemoryRecord.History?[] histories = [null, new(0, 0, 0), new(1, 5, 0), new(1, 5, 0, Primary: true), new(1, 9, 0), new(2, 7, 0)];
        var cases =
            from a in histories
            from b in histories
            from c in histories
            where a?.Timeline > 0 || b?.Timeline > 0 || c?.Timeline > 0
            select CommandRun
                .Members.Zip([a, b, c])
                .Where(static r => r.Second is not null)
                .ToDictionary(static r => r.First, static r => r.Second!);
        var reports = cases.Select(static all =>
            all.ToDictionary(
                static r => r.Key,
                static r => new
                {
                    r.Value.Timeline,
                    r.Value.Position,
                    r.Value.Primary,
                    Empty = r.Value.Timeline == 0,
                    Priority = r.Key == "patroni-b" ? 0 : 1,
                    Error = "",
                    System = "",
                    Forks = "",
                    CommandRun.Members,
                }
            )
        );

        // The request only carries the agent's modules. Its function is replaced.
        const string Setup = """
            import json
            from hapg_agent.election import comparison, jobs
            def read(members: list[str], prefix: str) -> list[str]:
                verdicts = [comparison.decide(members, reports) for reports in json.loads(prefix)]
                return [' '.join([v.candidate or '', *v.obstacles.keys(), *v.obstacles.values()]) for v in verdicts]
            jobs.read = read
            """;

        var real = await LocalAgent.RunAsync(
            new Decide(CommandRun.Members, JsonSerializer.Serialize(reports, JsonSerializerOptions.Web)),
            Setup
        );

        var verdicts = cases.Select(all => InMemoryRecord.Decide(members, all));
        Assert.Equal(real.Value, verdicts.Select(static v => string.Join(' ', [v.Candidate, .. v.Obstacles.Keys, .. v.Obstacles.Values])));
    }

    [AgentJob("decide", "election.jobs.read")]
    private sealed record Decide(string[] Members, string Prefix) : IAgentRequest<string[]>;

    /// <param name="restarts">Whether a fault may make Swarm start a member.</param>
    private static async Task InjectAsync(InMemoryCluster cluster, Random random, bool restarts)
    {
        string host = $"{"abc"[random.Next(3)]}",
            member = $"patroni-{host}";
        bool exists = cluster.Swarm.Services.Any(s => s.Spec!.Name == $"orders_{member}");
        switch (random.Next(restarts ? 8 : 3))
        {
            case 0 or 1 when exists:
                // The leader's last WAL has reached no replica.
                if (cluster.Patroni.Leader == member)
                    cluster.Record.Write(commits: 0, bytes: 1 << 20);
                await ScaleAsync(cluster, member, 0);
                break;
            case 2:
                cluster.Roles.Replay("replicator", "changed");
                break;
            case 3 when exists:
                await ScaleAsync(cluster, member, 0);
                await ScaleAsync(cluster, member, 1);
                break;
            case 4:
                cluster.Swarm.SetState(host, "down");
                break;
            case 5 when exists:
                cluster.Swarm.RemoveService($"orders_{member}");
                break;
            case 6:
                foreach (var service in cluster.Swarm.Services)
                    cluster.Swarm.RemoveService(service.Spec!.Name!);
                break;
            case 7 when !cluster.Record.Lost:
                cluster.Patroni.Paused = true;
                break;
        }
    }

    private static void Commit(InMemoryCluster cluster)
    {
        cluster.Settle();
        if (cluster.Patroni.Leader is not { } leader || !cluster.Patroni.Runs(leader))
            return;
        Assert.Equal(cluster.Record.Acknowledged, cluster.Record.Of(leader).Commits);
        cluster.Record.Write(commits: 1, bytes: 100);
        cluster.Settle();
    }

    private static async Task ScaleAsync(InMemoryCluster cluster, string member, ulong tasks)
    {
        using CommandContext context = cluster.Open(cluster.Manifest);
        await ServiceScale.SetAsync(context, $"orders_{member}", tasks, CancellationToken.None);
        cluster.Settle();
    }
}
