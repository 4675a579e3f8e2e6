using HAPostgres.Estimates;

namespace HAPostgres.Rules;

internal sealed class SubnetInUseRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG1016", "A subnet contains addresses that are in use", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        foreach (OverlayNetwork network in OverlayNetwork.Of(context.Topology).Where(static n => n.Subnet is not null))
        {
            (string path, Subnet subnet) = ($"{network.Setting}.subnet", Subnet.Parse(network.Subnet!));
            if (Conflict(context.Topology, subnet) is var (use, other))
                context.Report(
                    Descriptor,
                    $"{path} is {subnet}, which overlaps {use}. Containers cannot reach external addresses that fall within their "
                        + "subnet. Choose an unused subnet, for example within 172.28.0.0/16",
                    other is null ? [path] : [path, other]
                );
        }
    }

    private static (string Use, string? Path)? Conflict(ClusterTopology topology, Subnet subnet)
    {
        IEnumerable<(string Host, string Path)> hosts = topology
            .Hosts.Select(static (h, i) => (h.Name, $"hosts[{i}].name"))
            .Concat(topology.ExtraCertificateNames.Select(static (name, i) => (name, $"certificates.extraNames[{i}]")));
        foreach ((string host, string path) in hosts.Concat(OwnContainerRule.Servers(topology)))
        {
            if (Subnet.OfAddress(host)?.Overlaps(subnet) == true)
                return ($"the address {host} in {path}", path);
        }
        foreach ((string range, string use) in s_taken)
        {
            if (Subnet.Parse(range).Overlaps(subnet))
                return ($"{range}, {use}", null);
        }
        if (Subnet.Parse("10.0.0.0/22").Overlaps(subnet) && OverlayNetwork.Of(topology).Any(static n => n.Subnet is null))
            return ("10.0.0.0/22, the first addresses that Swarm assigns to the networks without a subnet", null);
        return s_private.Select(Subnet.Parse).Any(p => p.Overlaps(subnet) && p.Length <= subnet.Length) ? null : ("public addresses", null);
    }

    /// <summary>Docker manual, "Networking overview" and "Manage swarm service networks"; RFC 6890.</summary>
    private static readonly (string Range, string Use)[] s_taken =
    [
        ("172.17.0.0/16", "the default range of Docker's bridge docker0"),
        ("172.18.0.0/16", "the default range of docker_gwbridge"),
        ("10.0.0.0/24", "the default range of Swarm's ingress network"),
        ("127.0.0.0/8", "the loopback range"),
        ("169.254.0.0/16", "the link-local range"),
        ("224.0.0.0/4", "the multicast range"),
    ];

    /// <summary>RFC 6890: private, shared, benchmarking, documentation and reserved ranges.</summary>
    private static readonly string[] s_private =
    [
        "10.0.0.0/8",
        "172.16.0.0/12",
        "192.168.0.0/16",
        "100.64.0.0/10",
        "198.18.0.0/15",
        "192.0.2.0/24",
        "198.51.100.0/24",
        "203.0.113.0/24",
        "240.0.0.0/4",
    ];
}
