using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>The whole of <c>pause</c> and <c>resume</c>, from the command line to the engine's calls, on a swarm in memory.</summary>
public class MaintenanceCommandTests
{
    [Fact]
    public void Maintenance_mode_begins_and_ends_and_nothing_restarts() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            string before = cluster.Picture();
            Assert.True((await cluster.RunAsync(PauseCommand.Definition, "--yes")).Json.GetProperty("paused").GetBoolean());
            Assert.True(cluster.Patroni.Paused);
            Assert.False((await cluster.RunAsync(ResumeCommand.Definition)).Json.GetProperty("paused").GetBoolean());
            Assert.Equal(before, cluster.Picture());
        });

    [Fact]
    public void A_mode_that_is_set_already_is_reported_without_a_question() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            List<string> changes = cluster.Record();
            CommandAnswer answer = await cluster.RunAsync(ResumeCommand.Definition);
            Assert.False(answer.Json.GetProperty("paused").GetBoolean());
            cluster.Patroni.Paused = true;
            // Without an answer to the question that it need not ask.
            answer = await cluster.RunAsync(PauseCommand.Definition);
            Assert.True(answer.Json.GetProperty("paused").GetBoolean());
            Assert.Contains("already", answer.Said, StringComparison.Ordinal);
            // Each asks the members whether they go by it, and sends no change.
            Assert.Equal(2, changes.Count(static c => c.StartsWith("create orders-api-", StringComparison.Ordinal)));
        });

    [Fact]
    public void A_cluster_that_lost_its_leader_in_maintenance_mode_finds_one_after_it() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.LeaderlessAsync(clock);
            CommandAnswer answer = await cluster.RunAsync(ResumeCommand.Definition);
            Assert.Contains("Patroni manages the cluster again", answer.Said, StringComparison.Ordinal);
            Assert.Equal(("patroni-b", 2L), (cluster.Patroni.Leader, cluster.Patroni.Timeline));
        });

    [Fact]
    public void A_member_that_does_not_answer_leaves_it_to_the_next_one() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Patroni.Silent.Add("patroni-a");
            Assert.Equal(ExitCode.Success, (await cluster.RunAsync(PauseCommand.Definition, "--yes")).ExitCode);
            Assert.True(cluster.Patroni.Paused);
        });

    [Fact]
    public void Without_a_quorum_of_etcd_it_cannot_begin() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Swarm.SetState("b", "down");
            cluster.Swarm.SetState("c", "down");
            await cluster.RefusesAsync(ExitCode.Failed, "patroni-a: etcd does not answer", PauseCommand.Definition, "--yes");
            Assert.False(cluster.Patroni.Paused);
        });

    [Fact]
    public void Members_that_do_not_show_it_are_waited_for_in_vain() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Once(before: false, "orders-api-", () => cluster.Patroni.Silent.UnionWith(CommandRun.Members));
            await cluster.RefusesAsync(ExitCode.TimedOut, "within 45 s", PauseCommand.Definition, "--yes", "--timeout", "45s");
            Assert.True(cluster.Patroni.Paused);
        });
}
