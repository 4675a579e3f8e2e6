using Docker.DotNet;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Cluster;

/// <summary>Runs a read-only request in a member's container on the connected manager, which is much faster than starting a job.</summary>
/// <remarks>
/// The container may be frozen, be partitioned or lack a secret. A failure says nothing about the cluster, so the caller then runs the job.
/// </remarks>
internal static class LocalRead
{
    /// <summary>If memory runs out, the kernel kills the read instead of the member. The timeout ends an abandoned read.</summary>
    private const string Wrapper = "echo 1000 >/proc/self/oom_score_adj && HOME=/nonexistent exec timeout 60 bash -c \"$0\"";

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(6);

    /// <returns>Null if the manager runs no member, or if there is no response in time.</returns>
    public static async Task<AgentResult<T>?> TryAsync<T>(CommandContext context, IAgentRequest<T> request, CancellationToken cancel)
    {
        if (!context.Jobs.AllowsLocalReads)
            return null;
        List<TaskResponse> tasks = [.. await RunningImage.TasksAsync(context, ServiceKind.Patroni, cancel)];
        // If a member is starting, stopping or lost, the result would probably be rejected after a timeout.
        if (tasks.Any(static t => t.Status?.State == TaskState.Running != (t.DesiredState == TaskState.Running)))
            return null;
        TaskResponse? member = tasks.Find(t => t.DesiredState == TaskState.Running && t.NodeID == context.Swarm.NodeId);
        if (member?.Status?.ContainerStatus?.ContainerID is not { } container)
            return null;
        var read = await Observation.OfAsync(() => ExecuteAsync(context, container, request, cancel), cancel);
        return read.IsSeen(out string? output, out _) ? AgentProtocol.Read<T>(new(true, 0, output, "")) : null;
    }

    private static async Task<string> ExecuteAsync(CommandContext context, string container, object request, CancellationToken cancel)
    {
        SwarmClient swarm = context.Swarm;
        using CancellationTokenSource timeout = new(s_timeout, swarm.Clock);
        using CancellationTokenSource either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancel);
        ContainerExecCreateParameters parameters = new()
        {
            AttachStdout = true,
            User = "999:999",
            Cmd = ["/bin/bash", "-c", Wrapper, AgentProtocol.Script],
            Env = [.. (await new AgentClient(context).EnvironmentAsync(request, cancel)).Select(static e => $"{e.Key}={e.Value}")],
        };
        ContainerExecCreateResponse process = await swarm.Api.Exec.CreateContainerExecAsync(container, parameters, either.Token);
        using MultiplexedStream stream = await swarm.Api.Exec.StartContainerExecAsync(process.ID, new(), either.Token);
        (string output, _) = await stream.ReadOutputToEndAsync(either.Token);
        return output;
    }
}
