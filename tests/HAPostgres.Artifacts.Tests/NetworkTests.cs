using HAPostgres.Estimates;
using YamlDotNet.RepresentationModel;

namespace HAPostgres.Artifacts.Tests;

/// <summary>What the stack says of its networks.</summary>
public class NetworkTests
{
    /// <summary>With every network that a stack can have.</summary>
    private static readonly ClusterTopology s_topology = Example.Compile(SharedManifests.Subnets);

    private static readonly Dictionary<string, string> s_names = new()
    {
        ["networks.application"] = "shop",
        ["networks.internal"] = "members",
        ["networks.backend"] = "pgbouncer-backend",
        ["networks.etcdHosts"] = "etcd-hosts",
        ["networks.repositoryEgress"] = "repository-egress",
        ["networks.prometheusEgress"] = "prometheus-egress",
        ["networks.statusEgress"] = "status-egress",
    };

    [Fact]
    public void Each_network_of_the_stack_has_the_subnet_and_the_MTU_of_the_manifest()
    {
        YamlNode networks = Example.Stack(s_topology).At("networks")!;
        Assert.Equal(
            [
                ("shop", null, null),
                ("members", "172.28.1.0/24", "1400"),
                ("pgbouncer-backend", "172.28.2.0/24", "1400"),
                ("repository-egress", "172.28.4.0/24", "1400"),
                ("etcd-hosts", "172.28.3.0/24", "1400"),
                ("prometheus-egress", "172.28.5.0/24", "1400"),
                ("status-egress", "172.28.6.0/24", "1400"),
            ],
            networks
                .Keys()
                .Select(n =>
                    (
                        n,
                        (networks.At($"{n}/ipam/config") as YamlSequenceNode)?.Single().Scalar("subnet"),
                        networks.Scalar($"{n}/driver_opts/com.docker.network.driver.mtu")
                    )
                )
        );
    }

    /// <summary>A container that is not counted could find no address left.</summary>
    [Fact]
    public void Every_container_on_a_network_is_counted_for_the_size_of_its_subnet() => Assert.All(OverlayNetwork.Of(s_topology), network =>
        {
            IEnumerable<string> counted = s_topology
                .PlacedByHost()
                .SelectMany(static h => h)
                .Where(s => network.Users.Contains(s.Role))
                .Select(static s => s.Name);
            string[] attached =
            [
                .. Example
                    .Services(s_topology)
                    .Where(s => s.Service.At($"networks/{s_names[network.Setting]}") is not null)
                    .Select(static s => s.Name),
            ];
            Assert.NotEmpty(attached);
            Assert.Empty(attached.Except(counted));
        });
}
