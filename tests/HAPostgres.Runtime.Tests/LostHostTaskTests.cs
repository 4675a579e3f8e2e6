using Docker.DotNet.Models;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>Swarm reports the last tasks of a lost host as running until the node is removed.</summary>
public class LostHostTaskTests
{
    [Theory, InlineData(true), InlineData(false)]
    public void They_do_not_hide_a_failed_task_on_another_host(bool fails) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Swarm.FailureOf = (spec, node) =>
                fails && spec.Name == "orders_pgbouncer" && node.Description!.Hostname == "b" ? "task: non-zero exit (1)" : null;
            cluster.Swarm.SetState("c", "down");
            await UpdatePoolerAsync(cluster, static task => task.ForceUpdate++);

            string[] missing = await FindAsync(cluster, clock, "tasks-");

            Assert.Equal(fails ? ["1 of 2 tasks are running"] : [], missing);
        });

    [Fact]
    public void They_do_not_hide_a_failed_task_from_the_deployment_that_replaces_the_host() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c", "d");
            cluster.Swarm.FailureOf = static (spec, node) =>
                spec.Name == "orders_pgbouncer" && node.Description!.Hostname == "d" ? "task: non-zero exit (1)" : null;
            cluster.Swarm.SetState("c", "down");
            cluster.Settle();
            await cluster.SetupAsync(InMemoryRun.Manifest, ("c", "d"));

            DeployException failed = await Assert.ThrowsAsync<DeployException>(() => cluster.DeployAsync(InMemoryRun.Manifest));

            Assert.Contains("orders_pgbouncer", failed.Message, StringComparison.Ordinal);
            Assert.Contains("non-zero exit (1)", failed.Message, StringComparison.Ordinal);
        });

    [Fact]
    public void Their_image_is_not_reported_as_outdated() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            await UpdatePoolerAsync(cluster, static task => task.ContainerSpec!.Image += "-old");
            Assert.Single(await FindAsync(cluster, clock, "image-outdated"));

            cluster.Swarm.SetState("c", "down");
            await UpdatePoolerAsync(cluster, static task => task.ContainerSpec!.Image = task.ContainerSpec.Image![..^"-old".Length]);

            Assert.Empty(await FindAsync(cluster, clock, "image-outdated"));
        });

    private static async Task UpdatePoolerAsync(InMemoryCluster cluster, Action<TaskSpec> change)
    {
        using CommandContext context = cluster.Open(cluster.Manifest);
        await context.Swarm.UpdateServiceAsync(
            "orders_pgbouncer",
            spec =>
            {
                change(spec.TaskTemplate!);
                return spec;
            },
            TestContext.Current.CancellationToken
        );
    }

    private static async Task<string[]> FindAsync(InMemoryCluster cluster, TimeProvider clock, string idPrefix)
    {
        await Task.Delay(TimeSpan.FromMinutes(1), clock, TestContext.Current.CancellationToken);
        return
        [
            .. from finding in (await cluster.RunAsync(DoctorCommand.Definition)).Json.EnumerateArray()
            where finding.GetProperty("id").GetString()!.StartsWith(idPrefix, StringComparison.Ordinal)
            select finding.GetProperty("what").GetString()!,
        ];
    }
}
