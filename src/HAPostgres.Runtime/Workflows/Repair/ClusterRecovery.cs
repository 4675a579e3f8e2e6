using HAPostgres.Runtime.Cluster;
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
        var present = swarm.Active(context.Topology).Where(m => m.Service.ServiceStatus?.DesiredTasks > 0 && IsActive(m.Host));
        HashSet<string> away = [.. context.Topology.Patroni.Members.Select(static m => m.Name).Except(present.Select(static m => m.Name))];
        context.Report.Step("Waiting for the cluster to be ready");
        // A new leader reports the previous timeline until it is promoted, and only then do the ports respond.
        await new PublishedPorts(context).WaitAsync(achieved, cancel);
        await ClusterHealth.WaitAsync(context, away, cancel);

        bool IsActive(string host) => swarm.NodeOf(context.Topology, host) is { Availability: "active" };
    }
}
