using Docker.DotNet.Models;
using HAPostgres.Artifacts.Compose;
using HAPostgres.Estimates;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Setup;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class HostNetworkTests
{
    [Theory]
    [InlineData("10.0.0.0/8", "10.0.1.0/24", "10.255.0.0/16")]
    [InlineData("10.0.0.0/8", "10.255.1.7/32", "10.254.0.0/16")]
    [InlineData("10.0.0.0/8", "10.0.0.0/8", "172.29.0.0/16")]
    [InlineData("10.0.0.0/8", "10.0.0.0/8 172.16.0.0/12", "192.168.0.0/16")]
    [InlineData("10.0.0.0/22", "10.0.1.0/24 10.0.3.9/32", "10.0.2.0/24")]
    [InlineData("10.0.0.0/8", "10.0.0.0/8 172.16.0.0/12 192.168.0.0/16 198.18.0.0/15", null)]
    public void A_subnet_avoids_the_routes_and_their_neighborhood(string pool, string routes, string? range)
    {
        Subnet? chosen = new SubnetChoice([pool], 24, [.. routes.Split(' ').Select(Subnet.Parse)]).Next([Subnet.Parse("10.0.0.0/24")]);

        Assert.True(range is null ? chosen is null : chosen?.Overlaps(Subnet.Parse(range)), $"{chosen}");
    }

    [Theory]
    [InlineData(9000, 0, null)]
    [InlineData(1460, 0, "1460")]
    [InlineData(1500, 100, "1400")]
    public void Setup_and_a_later_deployment_fit_the_networks(int interfaceMtu, int lost, string? mtu) =>
        OnNewHosts(async cluster =>
        {
            cluster.Hosts.Network = new() { Ranges = ["10.0.0.0/8"], Mtus = { ["127.77.0.2"] = interfaceMtu } };
            cluster.Hosts.Overlay["c"] = new(1450, 1450 - lost, true);

            await cluster.SetupAsync(InMemoryRun.Manifest);
            cluster.Hosts.Overlay.Clear();
            await cluster.DeployAsync(InMemoryRun.Manifest);
            await cluster.DeployAsync(InMemoryRun.WithPrometheus);

            Assert.Equal(4, Overlays(cluster).DistinctBy(static n => NetworkAddresses.SubnetOf(n.IPAM)).Count());
            Assert.All(Overlays(cluster), static n => Assert.Matches(@"^172\.2[89]\.", NetworkAddresses.SubnetOf(n.IPAM)));
            Assert.All(Overlays(cluster), n => Assert.Equal(mtu, n.Options!.AsReadOnly().GetValueOrDefault(ComposeNetwork.MtuOption)));
            Assert.Empty((await UpgradeRun.PlanAsync(cluster)).Changes);
        });

    [Theory]
    [InlineData("", 0, true, "no packets pass between a and c, between b and c, so 4789/udp")]
    [InlineData("\"mtu\": 1500", 1350, true, "networks.mtu is 1500, but the path between a and c has an MTU of 1400")]
    [InlineData("\"backend\": { \"subnet\": \"127.77.0.0/24\" }", 1450, true, "contains the address 127.77.0.1 of a")]
    [InlineData("", 1450, false, "a, b, c: Docker's firewall rules were flushed")]
    public void Setup_names_a_fault_and_succeeds_after_its_correction(string networks, int largest, bool rules, string cause) =>
        OnNewHosts(async cluster =>
        {
            (cluster.Hosts.Overlay["c"], cluster.Hosts.Network) = (new(1450, largest, true), new() { HasDockerRules = rules });
            string manifest = $$"""{ "networks": { {{networks}} }, {{InMemoryRun.Manifest[1..]}}""";

            Assert.Matches(cause, (await Assert.ThrowsAsync<DeployException>(() => cluster.SetupAsync(manifest))).Message);

            Assert.Empty(Overlays(cluster));
            Assert.Empty(cluster.Swarm.Services);
            (cluster.Hosts.Overlay["c"], cluster.Hosts.Network) = (new(1450, 1350, true), new());
            await cluster.SetupAsync(InMemoryRun.Manifest);
            Assert.Equal(3, Overlays(cluster).Count());
        });

    [Theory]
    [InlineData("echo")]
    [InlineData("overlay")]
    public void A_test_that_cannot_run_is_a_warning(string job) =>
        OnNewHosts(async cluster =>
        {
            await cluster.SetupAsync(InMemoryRun.Manifest);
            cluster.Refuse(job, host: "c");

            Assert.Matches("could not test the overlay network.* on c", (await cluster.RunAsync(SetupCommand.Definition, "--yes")).Said);
        });

    [Fact]
    public void An_added_host_gets_no_member_while_it_is_unreachable() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c", "d", "e");
            cluster.Hosts.Overlay["e"] = new(1450, 0, true);

            Assert.Matches(
                "between a and e",
                (await Assert.ThrowsAsync<DeployException>(() => cluster.DeployAsync(InMemoryRun.Five))).Message
            );

            Assert.Equal(3, cluster.Patroni.Running.Count());
            cluster.Hosts.Overlay.Clear();
            await cluster.DeployAsync(InMemoryRun.Five);
            Assert.Equal(5, cluster.Patroni.Running.Count());
        });

    [Fact]
    public void A_deployment_does_not_wait_for_a_blocked_network() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Hosts.Overlay["c"] = new(1450, 0, true);
            cluster.Patroni.Broken.Add("patroni-c");

            await cluster.RefusesAsync(ExitCode.PreconditionMissing, "4789/udp", DeployCommand.Definition, "--yes");
        });

    [Fact]
    public void Setup_and_doctor_warn_about_a_deployed_cluster_and_keep_its_networks() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            string[] before = [.. Overlays(cluster).Select(static n => n.ID)];
            cluster.Hosts.Network = new()
            {
                Ranges = ["10.0.0.0/8"],
                PublicAddresses = ["2001:db8::1"],
                RestrictedPorts = [5000, 5001],
                HasDockerRules = false,
            };

            foreach (var command in new[] { SetupCommand.Definition, DoctorCommand.Definition })
            {
                string said = (await cluster.RunAsync(command, "--yes")).Said;
                Assert.Matches("orders-network.*overlaps the route to 10.0.0.0/8 on a", said);
                Assert.Matches("a, b, c.*publishes 6432/tcp, 7000/tcp on a public address .2001:db8::1", said);
                Assert.Matches("rules were flushed", said);
            }
            Assert.Equal(before, Overlays(cluster).Select(static n => n.ID));
        });

    private static IEnumerable<NetworkResponse> Overlays(InMemoryCluster cluster) =>
        cluster.Swarm.Objects.ListNetworks(null).Where(static n => n.Driver == "overlay");

    private static void OnNewHosts(Func<InMemoryCluster, Task> test) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = new(clock, "a", "b", "c");
            await test(cluster);
        });
}
