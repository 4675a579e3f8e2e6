using System.Net;
using Docker.DotNet;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Postgres;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class LocalReadTests
{
    [Fact]
    public void A_read_uses_the_member_on_the_manager_instead_of_a_job() =>
        Run(
            static async (cluster, context, exec) =>
            {
                cluster.Refuse("etcd");
                Assert.Equal([true, true, true], await HealthAsync(context));
                Assert.Equal([$"container-{cluster.Swarm.RunningTasks("orders_patroni-a").Single()}"], exec.Containers);
            }
        );

    [Theory]
    [InlineData("paused")]
    [InlineData("frozen")]
    [InlineData("killed")]
    [InlineData("partitioned")]
    public void A_job_decides_if_the_local_container_is_faulty(string fault) =>
        Run(
            async (cluster, context, _) =>
            {
                cluster.Swarm.Exec = new(job =>
                    fault switch
                    {
                        "paused" => throw new DockerApiException(HttpStatusCode.Conflict, "Container is paused"),
                        "frozen" => null,
                        "killed" => new JobAnswer("", ExitCode: 137),
                        _ => JobAnswer.Of(
                            ((EtcdProbe.Request)job.Request!).Members.ToDictionary(static m => m, static EtcdProbe.State? (_) => null)
                        ),
                    }
                );
                Assert.Equal([true, true, true], await HealthAsync(context));
                Assert.Single(cluster.Swarm.Exec.Containers);

                cluster.Refuse("etcd");
                await Assert.ThrowsAsync<DeployException>(() => HealthAsync(context));
            }
        );

    [Fact]
    public void A_manager_without_a_member_uses_a_job() =>
        Run(
            static async (_, context, exec) =>
            {
                context.Swarm.NodeId = "other";
                Assert.Equal([true, true, true], await HealthAsync(context));
                Assert.Empty(exec.Containers);
            }
        );

    [Fact]
    public void A_cluster_with_a_lost_host_is_read_by_a_job() =>
        Run(
            static async (cluster, context, exec) =>
            {
                cluster.Swarm.SetState("c", "down");
                Assert.Equal([true, true, false], await HealthAsync(context));
                Assert.Empty(exec.Containers);
            }
        );

    [Fact]
    public void A_reader_is_reused_until_its_member_is_replaced() =>
        Run(
            static async (cluster, context, exec) =>
            {
                await HealthAsync(context);
                await HealthAsync(context);
                Assert.Single(exec.Containers);
                await context.Swarm.UpdateServiceAsync(
                    "orders_patroni-a",
                    static spec =>
                    {
                        spec.TaskTemplate!.ForceUpdate++;
                        return spec;
                    },
                    CancellationToken.None
                );
                Assert.Equal([true, true, true], await HealthAsync(context));
                Assert.Equal(2, exec.Containers.Distinct().Count());
            }
        );

    [Fact]
    public void Changes_never_run_in_a_member() =>
        Run(
            static async (_, context, exec) =>
            {
                await PatroniApi.AskAnyAsync(context, "PATCH", "/config", "{}", CancellationToken.None);
                await DeclaredObjects.ChangeAsync(context, "SELECT 1;", [], new([], [], [], []), CancellationToken.None);
                Assert.Empty(exec.Containers);
            }
        );

    private static async Task<IEnumerable<bool>> HealthAsync(CommandContext context) =>
        (await EtcdProbe.WaitAsync(context, context.Topology, TimeSpan.Zero, [], CancellationToken.None)).Select(static m => m.Healthy);

    private static void Run(Func<InMemoryCluster, CommandContext, InMemoryExec, Task> test) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            InMemoryExec exec = cluster.Swarm.Exec = new(cluster.Swarm.RunJob);
            using CommandContext context = cluster.Open(cluster.Manifest);
            await test(cluster, context, exec);
        });
}
