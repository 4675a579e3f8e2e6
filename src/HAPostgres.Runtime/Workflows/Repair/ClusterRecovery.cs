using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Workflows.Repair;

/// <summary>Waits until a repaired cluster serves clients.</summary>
internal static class ClusterRecovery
{
    /// <summary>Does not wait for members that are scaled down or whose host is unavailable.</summary>
    /// <param name="achieved">The start of the error message if a port does not respond.</param>
    public static async Task WaitAsync(CommandContext context, string achieved, CancellationToken cancel)
    {
        ClusterState swarm = await new StateReader(context).SwarmAsync(cancel);
        HashSet<string> present =
        [
            .. swarm
                .Active(context.Topology)
                .Where(m => m.Service.ServiceStatus?.DesiredTasks > 0 && IsActive(m.Host))
                .Select(static m => m.Name),
        ];
        context.Report.Step("Waiting for the cluster to be ready");
        // A new leader reports the previous timeline until it is promoted, and only then do the ports respond.
        await GateWait.ForPortsAsync(context, achieved, cancel);
        await GateWait.ForMembersAsync(context, Gate.MembersExcept(name => !present.Contains(name)), cancel);

        bool IsActive(string host) => swarm.NodeOf(context.Topology, host) is { Availability: "active" };
    }
}
