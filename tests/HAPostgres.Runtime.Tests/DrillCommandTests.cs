using Docker.DotNet.Models;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Workflows.Drill;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>
/// When <c>drill</c> does not begin, on a swarm in memory. Its faults are caused under writes through a published port, which only the lab
/// has.
/// </summary>
public class DrillCommandTests
{
    [Theory]
    [InlineData("starting", "healthy cluster: patroni-c: the replica is not streaming (state starting)")]
    [InlineData("down", "healthy cluster: patroni-c: the member is down")]
    [InlineData("leader", "healthy cluster: patroni-a: PostgreSQL is not running on the leader")]
    public void A_drill_is_refused_on_a_cluster_that_is_not_healthy(string fault, string words) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            if (fault == "down")
                cluster.Swarm.SetState("c", "down");
            else
                cluster.Patroni.Broken.UnionWith(fault == "starting" ? ["patroni-c"] : CommandRun.Members);
            string before = cluster.Picture();
            await cluster.RefusesAsync(ExitCode.Failed, words, DrillCommand.Definition, "--yes");
            Assert.Equal(before, cluster.Picture());
        });

    [Fact]
    public void Without_a_node_for_poolers_there_is_nothing_to_write_through() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            foreach (NodeListResponse node in cluster.Swarm.ListNodes())
            {
                node.Spec!.Labels!.Remove($"{Example.Topology.LabelPrefix}pgbouncer");
                cluster.Swarm.UpdateNode(node.ID, node.Version!.Index!.Value, node.Spec);
            }
            string before = cluster.Picture();
            await cluster.RefusesAsync(
                ExitCode.PreconditionMissing,
                $"label {Example.Topology.LabelPrefix}pgbouncer",
                DrillCommand.Definition,
                "--yes"
            );
            Assert.Equal(before, cluster.Picture());
        });

    [Fact]
    public void A_pool_that_this_machine_does_not_reach_ends_it_before_the_first_fault() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            string before = cluster.Picture();
            await cluster.RefusesAsync(
                ExitCode.Failed,
                "connection through PgBouncer failed",
                DrillCommand.Definition,
                "--only",
                "switchover",
                "--yes"
            );
            Assert.Equal(before, cluster.Picture());
        });

    [Theory]
    [InlineData("container", 29, true)]
    [InlineData("container", 30, false)]
    [InlineData("postgres", 9, false)]
    public void The_next_run_waits_only_if_an_expiring_lock_would_miss_the_objective(string fault, int objective, bool waits)
    {
        ClusterTopology topology = Example.Topology with
        {
            Objectives = Example.Topology.Objectives with { RecoveryTime = Duration.FromSeconds(objective) },
        };

        Assert.Equal(waits, DrillResult.Of(topology, Run(fault, 2), "patroni-a", "patroni-b").NeedsEarlyRelease);
    }

    [Fact]
    public void Status_shows_the_last_runs_of_each_fault_and_a_deployment_leaves_them_alone() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            using CommandContext context = cluster.Open(cluster.Manifest);
            DrillHistory history = new(context);
            await history.WriteAsync([Run("switchover", 9), Run("replica", 1)], CancellationToken.None);
            await Task.Delay(TimeSpan.FromSeconds(1), clock);
            await history.WriteAsync([Run("switchover", 2), Run("switchover", 3)], CancellationToken.None);
            await cluster.DeployAsync(cluster.Manifest);

            CommandAnswer status = await cluster.RunAsync(StatusCommand.Definition);

            Assert.Equal(
                ["replica 1 1 True", "switchover 2 3 True"],
                status
                    .Json.GetProperty("drills")
                    .EnumerateArray()
                    .Select(static d =>
                        $"{d.GetProperty("fault")} {d.GetProperty("runs")} {d.GetProperty("gapSeconds")} {d.GetProperty("passed")}"
                    )
            );
        });

    [Theory]
    [InlineData("0")]
    [InlineData("101")]
    [InlineData("often")]
    public void A_number_of_runs_that_makes_no_sense_is_refused(string runs) =>
        Assert.NotEmpty(CommandLine.Build(Example.Topology).Parse(["drill", "--runs", runs]).Errors);

    private static DrillRun Run(string fault, int seconds) =>
        new(fault, new DateTimeOffset(2026, 12, 1, 0, 0, 0, TimeSpan.Zero), TimeSpan.FromSeconds(seconds), 0, 0);
}
