using Docker.DotNet;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Cluster;

/// <summary>Runs a read-only script in a member's container on the connected manager, which is much faster than starting a job.</summary>
/// <remarks>
/// The container may be frozen, be partitioned or lack a secret. A failure says nothing about the cluster, so the caller then runs the job.
/// </remarks>
internal static class LocalRead
{
    private const string EndMark = "hapostgres-read-complete";

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(6);

    /// <returns>Null if the manager runs no member of this kind, or if the script has no acceptable result in time.</returns>
    public static async Task<SwarmJobResult?> TryAsync(CommandContext context, ServiceKind kind, SwarmJob job, CancellationToken cancel)
    {
        if (job.AcceptLocal is null || !context.Jobs.AllowsLocalReads)
            return null;
        List<TaskResponse> tasks = [.. await RunningImage.TasksAsync(context, kind, cancel)];
        // If a member is starting, stopping or lost, the result would probably be rejected after a timeout.
        if (tasks.Any(static t => t.Status?.State == TaskState.Running != (t.DesiredState == TaskState.Running)))
            return null;
        TaskResponse? member = tasks.Find(t => t.DesiredState == TaskState.Running && t.NodeID == context.Swarm.NodeId);
        if (member?.Status?.ContainerStatus?.ContainerID is not { } container)
            return null;
        var read = await Observation.OfAsync(() => ExecuteAsync(context.Swarm, container, job, cancel), cancel);
        return read.IsSeen(out SwarmJobResult? result, out _) && result.Succeeded && job.AcceptLocal(result) ? result : null;
    }

    private static async Task<SwarmJobResult> ExecuteAsync(SwarmClient swarm, string container, SwarmJob job, CancellationToken cancel)
    {
        using CancellationTokenSource timeout = new(s_timeout, swarm.Clock);
        using CancellationTokenSource either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancel);
        ContainerExecCreateParameters parameters = new()
        {
            AttachStdout = true,
            User = job.User,
            Cmd = ["/bin/bash", "-c", SwarmJobScripts.Read("local-read.sh")],
            Env = [.. job.Environment.Select(static e => $"{e.Key}={e.Value}"), $"HAPG_SCRIPT={job.Script}", $"HAPG_END={EndMark}"],
        };
        ContainerExecCreateResponse process = await swarm.Api.Exec.CreateContainerExecAsync(container, parameters, either.Token);
        using MultiplexedStream stream = await swarm.Api.Exec.StartContainerExecAsync(process.ID, new(), either.Token);
        (string output, _) = await stream.ReadOutputToEndAsync(either.Token);
        return output.EndsWith(EndMark, StringComparison.Ordinal) ? new(true, 0, output[..^EndMark.Length], "") : new(true, -1, "", "");
    }
}
