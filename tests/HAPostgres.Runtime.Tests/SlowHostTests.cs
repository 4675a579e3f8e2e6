using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class SlowHostTests
{
    [Theory]
    [InlineData("20s", 1, 120, 120)]
    [InlineData("20s", 10, 120, 600)]
    [InlineData("20s", 30, 360, 1800)]
    [InlineData("90s", 10, 480, 600)]
    [InlineData("1h", 10, 1200, 1200)]
    public void A_job_waits_for_a_host_as_long_as_the_timeout_or_the_manifest_implies(string ttl, int minutes, int usual, int inspection) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = new(clock, "a");
            using CommandContext context = cluster.Open(Manifest(ttl)) with { Options = new() { Timeout = TimeSpan.FromMinutes(minutes) } };
            context.Swarm.Scale = context.Options.ScaleFor(context.Topology);
            SwarmNode silent = (await context.Swarm.NodesAsync(CancellationToken.None))[0] with { Id = "silent" };

            SwarmJobResult job = await context.Jobs.RunAsync(
                new() { NodeId = silent.Id, Image = context.Topology.Patroni.Image },
                CancellationToken.None
            );
            var probe = await Assert.ThrowsAsync<DeployException>(() =>
                HostProbe.RunAsync(context, context.Topology, "a", silent, CancellationToken.None)
            );

            Assert.Matches($"within {usual} s", job.Error);
            Assert.Matches($"within {inspection} s", probe.Message);
        });

    [Theory]
    [InlineData("30s", 5, null)]
    [InlineData("90s", 20, "HAPG_TIME_SCALE=4")]
    public void Every_health_check_follows_the_leader_lock(string ttl, int seconds, string? variable) =>
        Assert.All(
            DesiredState.Of(RenderedManifest.Of(Manifest(ttl)).Topology).Services.Select(static s => s.TaskTemplate!.ContainerSpec!),
            container =>
            {
                Assert.Equal(TimeSpan.FromSeconds(seconds), container.Healthcheck!.Timeout);
                Assert.Equal(variable, container.Env?.SingleOrDefault(static e => e.Contains("SCALE", StringComparison.Ordinal)));
            }
        );

    private static string Manifest(string ttl) =>
        $$"""{ "name": "orders", "hosts": ["a"], "patroni": { "ttl": "{{ttl}}" }, "monitoring": { "prometheus": "a" } }""";
}
