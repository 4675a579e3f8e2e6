using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Proxies;

namespace HAPostgres.Runtime.Workflows.Repair;

/// <summary>Waits until a repaired cluster serves clients.</summary>
internal static class ClusterRecovery
{
    /// <summary>Does not wait for members that are scaled down or whose host is unavailable.</summary>
    /// <param name="achieved">The start of the error message if a port does not respond.</param>
    public static async Task WaitAsync(CommandContext context, string achieved, CancellationToken cancel)
    {
        ClusterState swarm = await new StateReader(context).SwarmAsync(cancel);
        HashSet<string> away =
        [
            .. context
                .Topology.Patroni.Members.Where(m =>
                    swarm.Service($"{context.Topology.Name}_{m.Name}").Desired == 0
                    || !NodeLabels.ActiveHosts(context.Topology, swarm.Nodes).Any(n => NodeLabels.IsHost(context.Topology, m.Host, n))
                )
                .Select(static m => m.Name),
        ];
        context.Report.Step("Waiting for the cluster to be ready");
        // A new leader reports the previous timeline until it is promoted, and only then do the ports respond.
        await new PublishedPorts(context).WaitAsync(achieved, cancel);
        await ClusterHealth.WaitAsync(context, away, cancel);
    }
}
