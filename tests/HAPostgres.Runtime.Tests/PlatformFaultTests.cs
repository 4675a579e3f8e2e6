using System.Text.Json;
using System.Text.RegularExpressions;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Hosts;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class PlatformFaultTests
{
    private const string LosesNames = "can lose the DNS names";

    [Theory]
    [InlineData("25.0.10 26.0.0-rc1 26.1.5+dfsg1 28.1.1 28.3.0-rc.1 28.5.2 29.8.0-rc.1 29.10.0 30.0.0", null)]
    [InlineData("25.0.11 25.0.13+dfsg1 28.2.0-rc.1 28.2.2-0ubuntu1 v28.2.2 29.0.0-rc.1 29.1.3-ce 29.7.2", LosesNames)]
    [InlineData(" dev 29 99999999999.0.0", "is not recognized")]
    public void Setup_and_doctor_warn_about_an_engine_that_loses_names(string versions, string? warning) =>
        OnCluster(async cluster =>
        {
            foreach (string version in versions.Split(' '))
            {
                cluster.Swarm.Nodes[1].Description!.Engine!.EngineVersion = version;
                await BothWarnAsync(cluster, "docs/limits.md|DNS names", warning is null ? null : $@"\bb\b.*Docker Engine.*{warning}");
            }
        });

    [Fact]
    public void A_cluster_is_deployed_and_changed_on_engines_that_lose_names() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = new(clock, "a", "b", "c");
            foreach (var node in cluster.Swarm.Nodes)
                node.Description!.Engine!.EngineVersion = "29.7.2";

            await cluster.SetupAsync(InMemoryRun.Manifest);
            await cluster.DeployAsync(InMemoryRun.Manifest);
            await cluster.DeployAsync(InMemoryRun.WithPrometheus);

            await BothWarnAsync(cluster, "", $"a, b, c.*{LosesNames}");
        });

    [Fact]
    public void The_manual_lists_the_engines_that_lose_names() =>
        Assert.Equal(
            EngineRules.LoseNames.Select(static r => $"from {r.From} before {r.Before}"),
            Regex
                .Matches(File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "limits.md")), @"from [\d.]+ before [\d.]+\d")
                .Select(static m => m.Value)
        );

    [Theory]
    [InlineData("patroni-c", "orders_internal", false)]
    [InlineData("patroni-c", "orders_backend", false)]
    [InlineData("etcd-c", "orders_internal", false)]
    [InlineData("pgbouncer", "orders-network", false)]
    [InlineData("patroni-a", "orders_internal", true)]
    public void A_lost_name_is_reported_although_packets_pass(string service, string network, bool leads) =>
        OnCluster(async cluster =>
        {
            network = network.Replace("internal", Example.Topology.Networks.Internal).Replace("backend", Example.Topology.Networks.Backend);
            cluster.Hosts.LostNames.Add(("b", cluster.Swarm.AddressesOf($"orders_{service}", network)[0]));

            CommandAnswer answer = await cluster.RunAsync(DoctorCommand.Definition);

            JsonElement finding = Assert.Single(answer.Problems());
            Assert.Equal("overlay-names", finding.GetProperty("id").GetString());
            Assert.Matches($@"DNS on b does not resolve {service}\.", answer.Said);
            Assert.Equal(leads, answer.Said.Contains("'switchover' first", StringComparison.Ordinal));
            Assert.Contains($"'docker service update --force orders_{service}'", answer.Said, StringComparison.Ordinal);
        });

    [Fact]
    public void The_advice_for_a_lost_name_warns_if_the_quorum_depends_on_the_task() =>
        OnCluster(static async cluster =>
        {
            cluster.Hosts.LostNames.Add(
                ("b", cluster.Swarm.AddressesOf("orders_etcd-a", $"orders_{Example.Topology.Networks.Internal}")[0])
            );
            cluster.Swarm.SetState("c", "down");
            cluster.Settle();

            string said = (await cluster.RunAsync(DoctorCommand.Definition)).Said;

            Assert.True(said.Contains("start etcd-c first", StringComparison.Ordinal), said);
        });

    [Fact]
    public void Setup_reports_names_that_do_not_resolve_although_packets_pass() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = new(clock, "a", "b", "c");
            await cluster.SetupAsync(InMemoryRun.Manifest);
            cluster.Hosts.Overlay["c"] = new(1450, 1450, false);

            string said = (await cluster.RunAsync(SetupCommand.Definition, "--yes")).Said;

            Assert.Matches(@"\bc\b.*packets pass, but Swarm's DNS does not resolve the names of new tasks on a, b", said);
        });

    [Fact]
    public void A_lookup_that_times_out_is_unknown_and_not_a_lost_name() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster fresh = new(clock, "a", "b", "c"),
                running = await CommandRun.UpAsync(clock);
            await fresh.SetupAsync(InMemoryRun.Manifest);
            fresh.Hosts.Overlay["c"] = running.Hosts.Overlay["c"] = new(1450, 1450, null);

            CommandAnswer setup = await fresh.RunAsync(SetupCommand.Definition, "--yes"),
                doctor = await running.RunAsync(DoctorCommand.Definition);

            Assert.Equal(ExitCode.Success, setup.ExitCode);
            Assert.Contains("could not test Swarm's DNS on c", setup.Said, StringComparison.Ordinal);
            Assert.Equal(["unread"], doctor.Problems().Select(static f => f.GetProperty("id").GetString()).Distinct());
            Assert.Matches(@"could not read Swarm's DNS on a: lookups of .*patroni-c\..* timed out", doctor.Said);
            Assert.All([setup.Said, doctor.Said], static said => Assert.Contains("name servers respond", said, StringComparison.Ordinal));
            Assert.All([setup.Said, doctor.Said], static said => Assert.DoesNotMatch("does not resolve|--force", said));
        });

    [Theory]
    [InlineData(1500, 1460, null, "docker_gwbridge has an MTU of 1500, but the host's uplink has 1460.*MTU=1460")]
    [InlineData(1500, 9000, 1450, "docker_gwbridge has an MTU of 1500, but the host's uplink has 1450.*MTU=1450")]
    [InlineData(null, 1460, 1460, "docker_gwbridge could not be read")]
    [InlineData(1460, 1460, 1500, null)]
    [InlineData(1500, 9000, 9000, null)]
    public void Setup_and_doctor_compare_the_gateway_bridge_with_the_uplink(int? bridge, int swarm, int? route, string? warning) =>
        OnCluster(cluster =>
        {
            cluster.Hosts.Network = new HostNetwork
            {
                GatewayMtu = bridge,
                DefaultRouteMtu = route,
                Mtus = { ["127.77.0.1"] = swarm, ["192.0.2.1"] = 1280 },
            };
            return BothWarnAsync(cluster, "docker_gwbridge", warning);
        });

    [Theory]
    [InlineData(new[] { 4789, 2377, 7946 }, "does not restrict the swarm's data path port 7789/udp.*DATA_PORT=7789")]
    [InlineData(new[] { 7789, 2377, 7946 }, null)]
    [InlineData(new int[0], null)]
    public void Setup_and_doctor_warn_about_a_firewall_for_another_data_path_port(int[] restricted, string? warning) =>
        OnCluster(cluster =>
        {
            (cluster.Swarm.DataPathPort, cluster.Hosts.Network) = (7789, new() { RestrictedPorts = restricted });
            return BothWarnAsync(cluster, "data path port", warning);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [InlineData(null)]
    public void A_blocked_overlay_network_is_reported_with_the_data_path_port_of_the_swarm(bool? known) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster fresh = new(clock, "a", "b", "c"),
                running = await CommandRun.UpAsync(clock);
            foreach (InMemoryCluster cluster in new[] { fresh, running })
                (cluster.Swarm.DataPathPort, cluster.Hosts.Overlay["c"]) = (7789, new(1450, 0, known));

            DeployException rejection = await Assert.ThrowsAsync<DeployException>(() => fresh.SetupAsync(InMemoryRun.Manifest));
            string[] texts = [$"{rejection.Message} {rejection.Remedy}", (await running.RunAsync(DoctorCommand.Definition)).Said];

            Assert.All(texts, static text => Assert.Contains("7789/udp", text, StringComparison.Ordinal));
            Assert.All(texts, static text => Assert.DoesNotMatch("4789|does not resolve", text));
        });

    /// <param name="subject">A pattern that must not appear if no warning is expected.</param>
    private static async Task BothWarnAsync(InMemoryCluster cluster, string subject, string? warning)
    {
        foreach (var command in new[] { SetupCommand.Definition, DoctorCommand.Definition })
        {
            CommandAnswer answer = await cluster.RunAsync(command, "--yes");
            Assert.True(command == DoctorCommand.Definition ? !answer.Problems().Any() : answer.ExitCode == ExitCode.Success, answer.Said);
            if (warning is null)
                Assert.DoesNotMatch(subject, answer.Said);
            else
                Assert.Matches($"(?s){warning}", answer.Said);
        }
    }

    private static void OnCluster(Func<InMemoryCluster, Task> test) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            await test(cluster);
        });
}
