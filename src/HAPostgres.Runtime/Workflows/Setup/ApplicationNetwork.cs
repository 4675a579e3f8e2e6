using Docker.DotNet.Models;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Setup;

/// <summary>The overlay network that applications share with pool and proxy. It outlives the stack.</summary>
internal static class ApplicationNetwork
{
    public static async Task<bool> ExistsAsync(SwarmClient swarm, string name, CancellationToken cancel)
    {
        NetworkResponse? network = await swarm.FindNetworkAsync(name, cancel);
        if (network is null)
            return false;
        return network is { Driver: "overlay", Scope: "swarm" }
            ? true
            : throw DeployException.PreconditionMissing(
                $"The network '{name}' exists as a local {network.Driver} network, but the cluster requires a Swarm overlay network "
                    + "with that name.",
                $"Remove it ('docker network rm {name}') or choose another name in the manifest (networks.application)."
            );
    }

    public static NetworksCreateParameters Of(ClusterTopology topology)
    {
        NetworksCreateParameters network = DesiredState.ApplicationNetwork(topology.Networks);
        network.Labels = new Dictionary<string, string> { [StackLabels.Cluster] = topology.Name };
        return network;
    }
}
