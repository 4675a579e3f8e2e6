using HAPostgres.InMemory;
using HAPostgres.Runtime.Cli;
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

    [Theory]
    [InlineData("20s", 30, 30, 10)]
    [InlineData("90s", 10, 40, 40)]
    [InlineData("90s", 60, 60, 40)]
    public void The_timeout_raises_only_the_limits_of_Docker(string ttl, int minutes, int docker, int response)
    {
        var scale = new RunOptions { Timeout = TimeSpan.FromMinutes(minutes) }.ScaleFor(RenderedManifest.Of(Manifest(ttl)).Topology);

        Assert.Equal(docker, scale.Of(ScaledLimit.Docker(TimeSpan.FromSeconds(10))).TotalSeconds);
        Assert.Equal(response, scale.Of(ScaledLimit.Response(TimeSpan.FromSeconds(10))).TotalSeconds);
    }

    [Theory]
    [InlineData(-TimeSpan.TicksPerMillisecond)]
    [InlineData(100 * TimeSpan.TicksPerDay)]
    [InlineData(long.MaxValue)]
    public void An_infinite_or_huge_timeout_gives_limits_that_timers_accept(long ticks)
    {
        RunOptions options = new(new ClusterOptions { Timeout = new(ticks) });
        TimeSpan scaled = options.ScaleFor(RenderedManifest.Of(Manifest("20s")).Topology).Of(ScaledLimit.Docker(new(ticks)));

        using CancellationTokenSource timer = new(options.Timeout);
        using HttpClient client = new() { Timeout = scaled };
        Assert.Equal((TimeSpan.FromDays(24), TimeSpan.FromDays(24)), (options.Timeout, client.Timeout));
    }

    [Fact]
    public void A_timeout_option_beyond_the_range_of_a_time_span_is_reduced()
    {
        System.CommandLine.Command command = new("status");
        command.Add(GlobalOptions.All.Single(static o => o.Name == "--timeout"));

        Assert.Equal(TimeSpan.FromDays(24), GlobalOptions.Read(command.Parse("--timeout 999999999d")).Timeout);
    }

    private static string Manifest(string ttl) =>
        $$"""{ "name": "orders", "hosts": ["a"], "patroni": { "ttl": "{{ttl}}" }, "monitoring": { "prometheus": "a" } }""";
}
