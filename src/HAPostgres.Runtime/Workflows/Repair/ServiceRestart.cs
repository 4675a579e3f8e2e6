using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Workflows.Repair;

/// <summary>Replaces the tasks of several services at the same time. It is for services that are already unusable.</summary>
internal static class ServiceRestart
{
    private static readonly ScaledLimit s_startLimit = ScaledLimit.Docker(TimeSpan.FromMinutes(1));

    /// <summary>Returns when the new tasks run. A service that has another fault only causes a warning.</summary>
    /// <param name="change">Changes the container's specification in the same update.</param>
    public static async Task RunAsync(
        CommandContext context,
        IEnumerable<SwarmService> services,
        CancellationToken cancel,
        Action<ContainerSpec>? change = null
    )
    {
        HashSet<string> left = [.. services.Select(static s => s.Spec!.Name!)];
        await BeginAsync(context, services, change, cancel);
        WaitProgress progress = new(context.Report, context.Clock);
        if (
            !await Wait.UntilAsync(
                context.Clock,
                context.Topology.Patroni.StopGracePeriod.TimeSpan + context.Scale.Of(s_startLimit),
                IsDoneAsync,
                cancel
            )
        )
            context.Report.Warn("repair", $"not running yet: {string.Join(", ", left)}");

        async Task<bool> IsDoneAsync()
        {
            ClusterState now = await new StateReader(context).SwarmAsync(cancel);
            left.IntersectWith(now.Services.Where(s => IsRestarting(now, s)).Select(static s => s.Spec!.Name!));
            progress.Report(left.Count > 0 ? $"restarting {string.Join(", ", left)}" : null);
            return left.Count == 0;
        }
    }

    /// <summary>Does not wait for the new tasks.</summary>
    public static async Task BeginAsync(
        CommandContext context,
        IEnumerable<SwarmService> services,
        Action<ContainerSpec>? change,
        CancellationToken cancel
    )
    {
        foreach (string name in services.Select(static s => s.Spec!.Name!).Distinct())
            await context.Swarm.UpdateServiceAsync(name, Restarted, cancel);

        ServiceSpec Restarted(ServiceSpec spec)
        {
            spec.TaskTemplate!.ForceUpdate++;
            change?.Invoke(spec.TaskTemplate.ContainerSpec!);
            return spec;
        }
    }

    private static bool IsRestarting(ClusterState now, SwarmService service) =>
        now
            .Tasks.Where(t => t.ServiceID == service.ID && now.Nodes.Any(n => n.Ready && n.Id == t.NodeID))
            .Any(t =>
                t.Status?.State is < TaskState.Running
                || (t.Status?.State == TaskState.Running && t.Spec?.ForceUpdate != service.Spec!.TaskTemplate!.ForceUpdate)
            );
}
