namespace HAPostgres.Manifests;

internal sealed class NetworkSettings
{
    [Setting(
        "The network on which applications of the same swarm reach pool and proxy. It exists outside of the stack, under exactly this "
            + "name.",
        Derived = "named after the cluster, with \"-network\" behind it"
    )]
    public ApplicationNetworkSettings Application { get; set; } = new();

    [Setting("The network of etcd and Patroni, inside the stack.", Derived = "named patroni-internal")]
    public NamedNetworkSettings Internal { get; set; } = new();

    [Setting("The network between proxy and Patroni, inside the stack.", Derived = "named pgbouncer-backend")]
    public NamedNetworkSettings Backend { get; set; } = new();

    [Setting("The network by which members of etcd reach each other's hosts, with etcd.hostPort.")]
    public SubnetSettings EtcdHosts { get; set; } = new();

    [Setting("The network by which backups reach a repository that is away from the swarm.")]
    public SubnetSettings RepositoryEgress { get; set; } = new();

    [Setting("The network by which Prometheus reaches the proxies and who is told of alerts, with monitoring.prometheus.")]
    public SubnetSettings PrometheusEgress { get; set; } = new();

    [Setting("The network through which the status collector reaches the proxies, with monitoring.statusPage.")]
    public SubnetSettings StatusEgress { get; set; } = new();

    [Setting(
        "The MTU of the network between the hosts, where it is not 1500, as in a VPN. Docker gives the containers of all these networks "
            + "what VXLAN and encryption leave of it.",
        Derived = "1500, by Docker",
        Min = "576",
        Max = "65535"
    )]
    public int? Mtu { get; set; }

    [Setting(
        "Whether the hosts encrypt what they send each other on the internal and the backend network (IPsec). Needed where others can "
            + "send packets to a host's port 4789/udp.",
        Default = "false"
    )]
    public bool Encrypted { get; set; }
}

internal class SubnetSettings
{
    [Setting(
        "The addresses of its containers. They must be free on the hosts and in every network whose machines connect to the cluster: "
            + "containers answer no address that is also one of theirs.",
        Derived = "Docker's choice, from 10.0.0.0/8 unless the swarm was made with another pool",
        Pattern = NamePatterns.Subnet,
        PatternText = NamePatterns.SubnetText
    )]
    public string? Subnet { get; set; }
}

[Shorthand(nameof(Name))]
internal class NamedNetworkSettings : SubnetSettings
{
    [Setting("The network's name.", Pattern = NamePatterns.NetworkName, PatternText = NamePatterns.NetworkNameText)]
    public string? Name { get; set; }

    [Setting(
        "Whether not only services can join it, but also containers that are started by hand on any host (`docker run --network`).",
        Derived = "true for the application network, false for the others"
    )]
    public bool? Attachable { get; set; }
}

[Shorthand(nameof(Name))]
internal sealed class ApplicationNetworkSettings : NamedNetworkSettings
{
    [Setting("Whether the hosts encrypt what they send each other on it (IPsec), also between applications.", Default = "false")]
    public bool Encrypted { get; set; }
}
