using Docker.DotNet.Models;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Swarm;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>An unsuitable engine or host fails the first deployment with a message, a remedy and a documented exit code.</summary>
public sealed class BadInputTests
{
    [Theory]
    [InlineData("inactive", "not part of a swarm", "docker swarm init --advertise-addr")]
    [InlineData("active", "is a worker", "--host")]
    [InlineData("locked", "is locked", "docker swarm unlock")]
    public async Task An_engine_that_is_not_a_usable_manager_is_rejected(string state, string message, string remedy)
    {
        InMemorySwarm swarm = Example.NewSwarm();
        swarm.Membership = new Info { LocalNodeState = state, ControlAvailable = false };
        using SwarmClient client = swarm.Connect();

        var failure = await Assert.ThrowsAsync<DeployException>(() => client.CheckManagerAsync(TestContext.Current.CancellationToken));

        Assert.Equal(ExitCode.NotASwarmManager, failure.ExitCode);
        Assert.Contains(message, failure.Message, StringComparison.Ordinal);
        Assert.Contains(remedy, failure.Remedy, StringComparison.Ordinal);
        Assert.Equal(state == "inactive", failure.Remedy.Contains("swarm init --advertise-addr", StringComparison.Ordinal));
    }

    [Fact]
    public void A_host_cannot_be_mapped_to_an_unknown_node() =>
        Run(static async cluster =>
        {
            var failure = await cluster.RefusesAsync(
                ExitCode.BadUsage,
                "no node 'elsewhere'",
                SetupCommand.Definition,
                "--yes",
                "--map",
                "a=elsewhere"
            );
            Assert.Contains("a, b, c", failure.Remedy, StringComparison.Ordinal);
        });

    [Fact]
    public void Setup_rejects_a_label_on_the_wrong_node() =>
        Run(static async cluster =>
        {
            cluster.Swarm.Nodes[1].Spec!.Labels!["orders.patroni"] = "a";
            var failure = await cluster.RefusesAsync(ExitCode.PreconditionMissing, "patroni=a", SetupCommand.Definition, "--yes");
            Assert.Contains("docker node update --label-rm", failure.Remedy, StringComparison.Ordinal);
        });

    [Fact]
    public void Setup_reports_an_image_that_one_host_is_missing() =>
        Run(static async cluster =>
        {
            string image = Example.Topology.HAProxy.Image;
            Report(cluster, "c", state => state with { MissingImages = [image] });
            await cluster.RefusesAsync(ExitCode.PreconditionMissing, $"{image} on c", SetupCommand.Definition, "--yes");
        });

    [Fact]
    public void Deploy_creates_no_service_if_a_port_is_in_use() =>
        Run(static async cluster =>
        {
            await cluster.RunAsync(SetupCommand.Definition, "--yes");
            Report(cluster, "b", static state => state with { Ports = [6432] });
            await cluster.RefusesAsync(ExitCode.PreconditionMissing, "6432 (pgbouncer) on b", DeployCommand.Definition, "--yes");
        });

    [Fact]
    public void Up_creates_no_service_if_a_directory_contains_the_data_of_another_cluster() =>
        Run(static async cluster =>
        {
            const string Directory = "/var/lib/patroni/b";
            Report(cluster, "b", static state =>
                state with
                {
                    Directories = [new(Directory, "postgres", "17", "billing", "1", HostNeeds.Owner)],
                }
            );
            await cluster.RefusesAsync(ExitCode.PreconditionMissing, $"{Directory} on host 'b'", UpCommand.Definition, "--yes");
        });

    /// <summary>Changes the result of the probe on one host.</summary>
    private static void Report(InMemoryCluster cluster, string host, Func<HostState, HostState> change) =>
        cluster.Hosts.Findings = state =>
            JobAnswer.Of(state.Directories.Any(d => d.Path == $"/var/lib/patroni/{host}") ? change(state) : state);

    private static void Run(Func<InMemoryCluster, Task> test) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = new(clock, "a", "b", "c");
            await test(cluster.Use(InMemoryRun.Manifest));
            Assert.Empty(cluster.Swarm.Services);
        });
}
