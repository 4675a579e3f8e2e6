using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Hosts;

/// <summary>How many tasks a service should have.</summary>
internal static class ServiceScale
{
    private static readonly ScaledLimit s_stopMargin = ScaledLimit.Docker(TimeSpan.FromMinutes(1));

    public static Task SetAsync(CommandContext context, string service, ulong replicas, CancellationToken cancel) =>
        context.Swarm.UpdateServiceAsync(
            service,
            now =>
            {
                if (now.Mode?.Replicated is not { } replicated || replicated.Replicas == replicas)
                    return null;
                replicated.Replicas = replicas;
                return now;
            },
            cancel
        );

    /// <summary>Waits until no container of the service runs on a host that can be reached.</summary>
    public static async Task EndedAsync(CommandContext context, string service, CancellationToken cancel)
    {
        TimeSpan limit = context.Topology.Patroni.StopGracePeriod.TimeSpan + context.Scale.Of(s_stopMargin);
        bool ended = await Wait.UntilAsync(
            context.Clock,
            limit,
            async () =>
            {
                HashSet<string> down = [.. (await context.Swarm.NodesAsync(cancel)).Where(static n => !n.Ready).Select(static n => n.Id)];
                return !(await context.Swarm.TasksAsync(service, cancel)).Any(t => MayRun(t, down));
            },
            cancel
        );
        if (!ended)
            throw new DeployException(
                ExitCode.TimedOut,
                $"{service} did not stop within {limit.TotalSeconds:0} s.",
                "Run the command again to resume."
            );
    }

    /// <summary>
    /// Whether a task has a container, or will have one. Of those on a host that is down nothing is known, and nobody waits.
    /// </summary>
    /// <param name="down">Ids of nodes that are down.</param>
    public static bool MayRun(TaskResponse task, IReadOnlySet<string> down) =>
        !down.Contains(task.NodeID ?? "")
        && task.Status?.State
            is TaskState.Assigned
                or TaskState.Accepted
                or TaskState.Preparing
                or TaskState.Ready
                or TaskState.Starting
                or TaskState.Running;
}
