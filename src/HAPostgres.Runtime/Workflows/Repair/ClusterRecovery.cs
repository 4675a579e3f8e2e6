using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Proxies;

namespace HAPostgres.Runtime.Workflows.Repair;

/// <summary>Waits until a repaired cluster serves clients.</summary>
internal static class ClusterRecovery
{
    /// <summary>Does not wait for members that have no running container.</summary>
    /// <param name="achieved">The start of the error message if a port does not respond.</param>
    public static async Task WaitAsync(CommandContext context, string achieved, CancellationToken cancel)
    {
        ClusterState swarm = await new StateReader(context).SwarmAsync(cancel);
        HashSet<string> away =
        [
            .. context
                .Topology.Patroni.Members.Select(static m => m.Name)
                .Where(m => !swarm.Service($"{context.Topology.Name}_{m}").Converged),
        ];
        context.Report.Step("Waiting for the cluster to be ready");
        await ClusterHealth.WaitAsync(context, away, cancel);
        await new PublishedPorts(context).WaitAsync(achieved, cancel);
    }
}
