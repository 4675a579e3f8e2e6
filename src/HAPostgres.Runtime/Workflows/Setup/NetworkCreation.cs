using System.Globalization;
using Docker.DotNet.Models;
using HAPostgres.Artifacts.Compose;
using HAPostgres.Estimates;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Probes;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Removal;

namespace HAPostgres.Runtime.Workflows.Setup;

/// <summary>Creates overlay networks. If the manifest sets no subnet or MTU, they are fitted to the hosts.</summary>
internal sealed class NetworkCreation(
    CommandContext context,
    IReadOnlyDictionary<string, SwarmNode> hosts,
    IReadOnlyDictionary<string, HostState> states
)
{
    private static readonly ScaledLimit s_allocation = ScaledLimit.Docker(TimeSpan.FromSeconds(20));

    private ClusterTopology Topology => context.Topology;

    /// <summary>Inspects the hosts first.</summary>
    public static async Task RunAsync(CommandContext context, IReadOnlyList<NetworksCreateParameters> missing, CancellationToken cancel)
    {
        var hosts = NodeLabels
            .HostsOf(context.Topology, await context.Swarm.NodesAsync(cancel))
            .Where(static h => h.Value is { Ready: true, Availability: "active" })
            .ToDictionary();
        await new NetworkCreation(context, hosts, await HostProbe.AllAsync(context, hosts, cancel)).RunAsync(missing, cancel);
    }

    public async Task RunAsync(IReadOnlyList<NetworksCreateParameters> missing, CancellationToken cancel)
    {
        NetworkResponse? existing = await context.Swarm.FindNetworkAsync(OverlayCheck.MemberNetwork(Topology), cancel);
        int mtu = Topology.Networks.Mtu ?? (existing is null ? InterfaceMtu() : MtuOf(existing));
        if (existing is not null || hosts.Count < 2)
        {
            await CreateAllAsync();
            return;
        }
        // A network's MTU cannot change, so it is measured on a temporary one. 'deploy' and 'remove' delete a leftover by its label.
        NetworksCreateParameters trial = new()
        {
            Name = $"{OverlayTest.NetworkPrefix}{Guid.NewGuid():N}",
            Internal = true,
            Driver = "overlay",
            Labels = new Dictionary<string, string> { [StackLabels.Namespace] = Topology.Name },
            Options = Topology.Networks.Encrypted ? new Dictionary<string, string> { [ComposeNetwork.EncryptedOption] = "" } : [],
        };
        await CreateAsync(trial, mtu, cancel);
        try
        {
            mtu = await new OverlayCheck(context, hosts).MeasureAsync(trial.Name, mtu, cancel);
            await CreateAllAsync();
        }
        finally
        {
            await new ClusterRemoval(context).RemoveNetworkAsync(trial.Name, trial.Name, CancellationToken.None);
        }

        async Task CreateAllAsync()
        {
            foreach (NetworksCreateParameters network in missing)
                context.Report.Detail("network", $"{network.Name} created with subnet {await CreateAsync(network, mtu, cancel)}");
            if (mtu != (Topology.Networks.Mtu ?? HostNetwork.DefaultMtu))
                context.Report.Line("network", $"the networks use an MTU of {mtu}, which is the largest that the hosts can carry");
        }
    }

    private static int MtuOf(NetworkResponse network) =>
        network.Options?.TryGetValue(ComposeNetwork.MtuOption, out string? mtu) == true
            ? int.Parse(mtu, CultureInfo.InvariantCulture)
            : HostNetwork.DefaultMtu;

    private int InterfaceMtu() =>
        hosts
            .Select(h => states[h.Key].Network.Mtus.GetValueOrDefault(h.Value.Address, HostNetwork.DefaultMtu))
            .Append(HostNetwork.DefaultMtu)
            .Min();

    /// <summary>The parameters are copied, because a deployment records and compares only what the manifest states.</summary>
    /// <returns>The subnet.</returns>
    private async Task<string> CreateAsync(NetworksCreateParameters network, int mtu, CancellationToken cancel)
    {
        IReadOnlyList<NetworkResponse> others = await StateReader.NetworksAsync(context.Swarm, cancel);
        if (NetworkAddresses.Conflict(network, others) is { } conflict)
            throw DeployException.PreconditionMissing(conflict, NetworkAddresses.Remedy);
        string subnet = NetworkAddresses.SubnetOf(network.IPAM) ?? await FreeSubnetAsync(others, cancel);
        NetworksCreateParameters fitted = new()
        {
            Name = network.Name,
            Driver = network.Driver,
            Internal = network.Internal,
            Attachable = network.Attachable,
            Labels = network.Labels,
            Options = network.Options?.ToDictionary() ?? [],
            IPAM = NetworkAddresses.Of(subnet)!,
        };
        if (mtu != HostNetwork.DefaultMtu)
            fitted.Options[ComposeNetwork.MtuOption] = mtu.ToString(CultureInfo.InvariantCulture);
        await context.Swarm.Api.Networks.CreateNetworkAsync(fitted, cancel);
        // Swarm lists the driver and the subnet only after it has allocated them, which never happens if the subnet is taken.
        if (await Wait.UntilAsync(context.Clock, context.Scale.Of(s_allocation), IsAllocatedAsync, cancel, eager: true))
            return subnet;
        await context.Swarm.Api.Networks.DeleteNetworkAsync(network.Name, cancel);
        throw DeployException.Failed(
            $"Swarm did not allocate subnet {subnet} to network {network.Name}. Another network may have taken it.",
            "Run the command again."
        );

        async Task<bool> IsAllocatedAsync() => await context.Swarm.FindNetworkAsync(network.Name, cancel) is { Driver.Length: > 0 };
    }

    private async Task<string> FreeSubnetAsync(IReadOnlyList<NetworkResponse> others, CancellationToken cancel)
    {
        SwarmInspectResponse swarm = await context.Swarm.Api.Swarm.InspectSwarmAsync(cancel);
        string[] nodes = [.. (await context.Swarm.NodesAsync(cancel)).Select(static n => n.Address)];
        IEnumerable<string> machines = nodes.Concat(nodes.Select(context.Swarm.Transport.SourceFor).OfType<string>());
        SubnetChoice choice = new(
            swarm.DefaultAddrPool is { Count: > 0 } pools ? pools : ["10.0.0.0/8"],
            swarm.SubnetSize > 0 ? (int)swarm.SubnetSize : 24,
            [
                .. states
                    .Values.SelectMany(static s => s.Network.Ranges)
                    .Select(Subnet.Parse)
                    .Union(machines.Select(Subnet.OfAddress).OfType<Subnet>()),
            ]
        );
        var stated = OverlayNetwork.Of(Topology).Select(static n => n.Subnet).OfType<string>().Select(Subnet.Parse);
        return choice.Next([.. others.SelectMany(static n => NetworkAddresses.Ranges(n.IPAM)), .. stated])?.ToString()
            ?? throw DeployException.PreconditionMissing(
                "No subnet is free for an overlay network, because the hosts' routes and other networks cover all private ranges.",
                "Narrow the hosts' routes, or remove unused networks."
            );
    }
}
