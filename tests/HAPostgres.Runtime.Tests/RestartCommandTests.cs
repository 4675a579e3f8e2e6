using System.Text.Json.Nodes;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>The whole of <c>restart</c>, from the command line to the engine's calls, on a swarm in memory.</summary>
public class RestartCommandTests
{
    [Fact]
    public void Replicas_restart_first_and_the_leader_last_by_a_switchover() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            using ServiceWatch watch = new(cluster);
            CommandAnswer answer = await cluster.RunAsync(RestartCommand.Definition, "--yes");
            Assert.Equal(["patroni-c", "patroni-b", "patroni-a"], answer.Strings("restarted"));
            Assert.Equal(["patroni-c", "patroni-b", "patroni-a"], cluster.Patroni.Starts.Skip(3));
            Assert.Equal(("patroni-b", 2L), (cluster.Patroni.Leader, cluster.Patroni.Timeline));
            watch.AssertServed(leastMembers: 3);
        });

    [Theory]
    [InlineData("--in-place", "patroni-c patroni-b patroni-a")]
    [InlineData("--role replica", "patroni-c patroni-b")]
    [InlineData("--role leader --in-place", "patroni-a")]
    [InlineData("patroni-b patroni-c", "patroni-c patroni-b")]
    public void Only_what_was_asked_for_restarts_and_the_role_stays(string arguments, string restarted) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            CommandAnswer answer = await cluster.RunAsync(RestartCommand.Definition, [.. arguments.Split(' '), "--yes"]);
            Assert.Equal(restarted.Split(' '), answer.Strings("restarted"));
            Assert.Equal(restarted.Split(' '), cluster.Patroni.Starts.Skip(3));
            Assert.Equal(("patroni-a", 1L), (cluster.Patroni.Leader, cluster.Patroni.Timeline));
        });

    [Fact]
    public void Those_that_wait_for_a_restart_are_found() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            Assert.Empty((await cluster.RunAsync(RestartCommand.Definition, "--pending", "--yes")).Strings("restarted"));
            Assert.Equal(3, cluster.Patroni.Starts.Count);
            cluster.Patroni.Patch(
                new JsonObject { ["postgresql"] = new JsonObject { ["parameters"] = new JsonObject { ["max_worker_processes"] = "16" } } }
            );
            await cluster.RunAsync(RestartCommand.Definition, "patroni-c", "--yes");
            CommandAnswer answer = await cluster.RunAsync(RestartCommand.Definition, "--pending", "--yes");
            Assert.Equal(["patroni-b", "patroni-a"], answer.Strings("restarted"));
            Assert.All(CommandRun.Members, m => Assert.False(cluster.Patroni.Waits(m)));
        });

    [Fact]
    public void A_replica_that_has_become_the_leader_meanwhile_hands_over_like_one() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Once(before: false, "orders-api-", () => cluster.Patroni.Promote("patroni-b"));
            CommandAnswer answer = await cluster.RunAsync(RestartCommand.Definition, "--yes");
            Assert.Equal(["patroni-c", "patroni-a", "patroni-b"], answer.Strings("restarted"));
            // The first leader twice: when it lost its role, and when it was its turn.
            Assert.Equal(["patroni-c", "patroni-a", "patroni-a", "patroni-b"], cluster.Patroni.Starts.Skip(3));
            Assert.Equal(("patroni-a", 3L), (cluster.Patroni.Leader, cluster.Patroni.Timeline));
        });

    [Theory]
    [InlineData("")]
    [InlineData(" --in-place")]
    public void A_replica_that_has_become_the_leader_meanwhile_is_left_alone_where_only_replicas_were_asked_for(string inPlace) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Once(before: false, "orders-api-", () => cluster.Patroni.Promote("patroni-b"));
            CommandAnswer answer = await cluster.RunAsync(RestartCommand.Definition, [.. $"--role replica --yes{inPlace}".Split(' ')]);
            Assert.Equal(["patroni-c"], answer.Strings("restarted"));
            Assert.Contains("skipping patroni-b", answer.Said, StringComparison.Ordinal);
            // The former leader has only followed: it was a leader when replicas were asked for.
            Assert.Equal(["patroni-c", "patroni-a"], cluster.Patroni.Starts.Skip(3));
            Assert.Equal(("patroni-b", 2L), (cluster.Patroni.Leader, cluster.Patroni.Timeline));
        });

    [Fact]
    public void No_member_restarts_before_a_failover_has_ended() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Patroni.LeaderlessUntil = clock.GetUtcNow() + TimeSpan.FromSeconds(15);
            cluster.Once(before: true, "orders-api-", () => Assert.NotNull(cluster.Patroni.Leader));
            CommandAnswer answer = await cluster.RunAsync(RestartCommand.Definition, "--role", "replica", "--yes");
            Assert.Equal(2, answer.Strings("restarted").Count());
        });

    [Fact]
    public void No_replica_restarts_while_the_leader_comes_back_from_a_crash() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            DateTimeOffset serves = clock.GetUtcNow() + TimeSpan.FromSeconds(15);
            cluster.Patroni.LeaderStartsUntil = serves;
            cluster.Once(before: true, "orders-api-", () => Assert.True(clock.GetUtcNow() >= serves));
            CommandAnswer answer = await cluster.RunAsync(RestartCommand.Definition, "--role", "replica", "--yes");
            Assert.Equal(2, answer.Strings("restarted").Count());
        });

    [Fact]
    public void Without_a_leader_no_member_restarts() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Patroni.LeaderlessUntil = DateTimeOffset.MaxValue;
            await cluster.RefusesAsync(
                ExitCode.Failed,
                "Not restarted: patroni-b, patroni-c.",
                RestartCommand.Definition,
                "patroni-b",
                "patroni-c",
                "--yes"
            );
            Assert.Equal(3, cluster.Patroni.Starts.Count);
        });

    [Theory]
    [InlineData("patroni-c", ExitCode.Failed, "patroni-c is down")]
    [InlineData("patroni-x", ExitCode.BadUsage, "There is no member 'patroni-x'")]
    public void A_member_that_is_not_there_is_refused_and_no_other_restarts(string member, ExitCode code, string words) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Swarm.SetState("c", "down");
            string before = cluster.Picture();
            await cluster.RefusesAsync(code, words, RestartCommand.Definition, "patroni-b", member, "--yes");
            Assert.Equal(before, cluster.Picture());
        });

    [Fact]
    public void Where_nobody_can_take_over_the_leader_is_not_restarted_and_no_replica_either() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Patroni.Broken.UnionWith(["patroni-b", "patroni-c"]);
            string before = cluster.Picture();
            await cluster.RefusesAsync(
                ExitCode.Failed,
                "patroni-b: the replica is not streaming (state starting); patroni-c: the replica is not streaming",
                RestartCommand.Definition,
                "--yes"
            );
            Assert.Equal(before, cluster.Picture());
        });

    [Fact]
    public void A_member_that_does_not_answer_ends_it_before_the_next_one() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Patroni.Silent.Add("patroni-b");
            await cluster.RefusesAsync(ExitCode.Failed, "patroni-b: no response", RestartCommand.Definition, "--yes");
            Assert.Equal(["patroni-c"], cluster.Patroni.Starts.Skip(3));
            Assert.Equal("patroni-a", cluster.Patroni.Leader);
        });

    [Fact]
    public void A_member_whose_PostgreSQL_does_not_start_again_ends_it_before_the_next_one() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Once(before: true, "orders-api-", () => cluster.Patroni.Broken.Add("patroni-c"));
            await cluster.RefusesAsync(
                ExitCode.Failed,
                "patroni-c with status 503: postgres is still starting",
                RestartCommand.Definition,
                "--yes"
            );
            Assert.Equal(3, cluster.Patroni.Starts.Count);
            Assert.Equal(["patroni-a", "patroni-b"], cluster.Patroni.Running);
            Assert.Equal("patroni-a", cluster.Patroni.Leader);
        });

    [Fact]
    public void A_member_that_does_not_stream_again_is_waited_for_in_vain_and_no_other_restarts() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Once(before: false, "orders-api-", () => cluster.Patroni.Broken.Add("patroni-c"));
            await cluster.RefusesAsync(
                ExitCode.TimedOut,
                "The cluster is not healthy after 60 s: patroni-c: the replica is not streaming (state starting)",
                RestartCommand.Definition,
                "--yes",
                "--timeout",
                "60s"
            );
            Assert.Equal(["patroni-c"], cluster.Patroni.Starts.Skip(3));
            Assert.Equal("patroni-a", cluster.Patroni.Leader);
        });
}
