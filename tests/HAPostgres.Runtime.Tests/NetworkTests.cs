using Docker.DotNet.Models;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Workflows.Removal;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>Subnets and options of networks, from <c>setup</c> and <c>deploy</c> to the engine's calls.</summary>
public class NetworkTests
{
    private const string Stated = """
        {
          "name": "orders", "hosts": ["a", "b", "c"], "patroni": { "synchronousMode": "on" },
          "networks": { "application": { "subnet": "172.28.0.0/24" }, "internal": { "subnet": "172.28.1.0/24" }, "mtu": 1400 }
        }
        """;

    private const string Options = """
        {
          "name": "orders", "hosts": ["a", "b", "c"], "patroni": { "synchronousMode": "on" },
          "networks": { "application": { "attachable": false, "encrypted": true }, "internal": { "attachable": true } }
        }
        """;

    [Fact]
    public void Setup_and_deploy_make_the_networks_as_the_manifest_says_and_leave_them_alone() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, Stated, "a", "b", "c");
            IList<NetworkResponse> networks = cluster.Swarm.Objects.ListNetworks(null);
            Assert.Equal(("172.28.0.0/24", "1400", true), Of("orders-network"));
            Assert.Equal(("172.28.1.0/24", "1400", false), Of("orders_patroni-internal"));
            Assert.True(Of("orders_pgbouncer-backend") is (not null, "1400", false));
            List<string> changes = cluster.Record();
            await cluster.DeployAsync(Stated);
            Assert.DoesNotContain(changes, static c => c.Contains("network", StringComparison.Ordinal));

            (string?, string?, bool) Of(string name)
            {
                NetworkResponse network = networks.Single(n => n.Name == name);
                return (network.IPAM?.Config?.Single().Subnet, network.Options?["com.docker.network.driver.mtu"], network.Attachable);
            }
        });

    [Fact]
    public void Networks_are_attachable_and_encrypted_as_the_manifest_says() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, Options, "a", "b", "c");
            Dictionary<string, NetworkResponse> networks = cluster.Swarm.Objects.ListNetworks(null).ToDictionary(static n => n.Name!);
            Assert.Equal((false, true), Of("orders-network"));
            Assert.Equal((true, false), Of("orders_patroni-internal"));
            Assert.Equal((false, false), Of("orders_pgbouncer-backend"));
            Assert.Equal(ExitCode.Success, (await cluster.RunAsync(DeployCommand.Definition, "--yes")).ExitCode);

            (bool, bool) Of(string name) => (networks[name].Attachable, networks[name].Options?.ContainsKey("encrypted") is true);
        });

    /// <summary>As docs/networking.md tells it.</summary>
    [Fact]
    public void A_cluster_that_was_removed_without_its_data_comes_back_on_other_subnets() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c");
            using (CommandContext context = cluster.Open(InMemoryRun.Manifest))
                await RemoveCommand.RunAsync(context, new RemoveOptions(), CancellationToken.None);
            cluster.Swarm.Objects.RemoveNetwork("orders-network");
            await cluster.SetupAsync(Stated);
            await cluster.DeployAsync(Stated);
            Assert.Equal(
                ["172.28.0.0/24", "172.28.1.0/24"],
                cluster
                    .Swarm.Objects.ListNetworks(null)
                    .Select(static n => n.IPAM?.Config?.Single().Subnet)
                    .Where(static s => s?.StartsWith("172.", StringComparison.Ordinal) == true)
                    .Order(StringComparer.Ordinal)
            );
        });

    [Theory]
    [InlineData(Stated, "networks.internal.subnet changes", "orders-network (subnet)")]
    [InlineData(Options, "networks.internal.attachable changes", "orders-network (attachable)", "orders-network (option encrypted)")]
    public void Another_subnet_or_option_for_networks_that_are_there_is_refused_and_changes_nothing(
        string manifest,
        params string[] words
    ) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c");
            List<string> changes = cluster.Record();
            DeployException refused = await Assert.ThrowsAsync<DeployException>(() => cluster.DeployAsync(manifest));
            Assert.All(words, w => Assert.Contains(w, refused.Message, StringComparison.Ordinal));
            Assert.DoesNotContain(changes, static c => c.Contains("orders_", StringComparison.Ordinal));
        });
}
