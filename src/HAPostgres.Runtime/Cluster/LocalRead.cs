using Docker.DotNet.Models;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Cluster;

/// <summary>Runs read-only requests in a member's container on the connected manager, which is much faster than starting a job.</summary>
/// <remarks>
/// The container may be frozen, be partitioned or lack a secret. A failure says nothing about the cluster, so the caller then runs a job.
/// </remarks>
internal sealed class LocalRead(CommandContext context) : IDisposable
{
    private static readonly ScaledLimit s_timeout = ScaledLimit.Response(TimeSpan.FromSeconds(6));

    private readonly List<AgentSession> _sessions = [];

    /// <returns>Null if the manager runs no member, or if there is no response in time.</returns>
    public async Task<AgentResult<T>?> TryAsync<T>(IAgentRequest<T> request, CancellationToken cancel)
    {
        if (context.Swarm.NodeId is null)
            return null;
        List<TaskResponse> tasks = [.. await RunningImage.TasksAsync(context, ServiceKind.Patroni, cancel)];
        // If a member is starting, stopping or lost, the result would probably be rejected after a timeout.
        if (tasks.Any(static t => t.Status?.State == TaskState.Running != (t.DesiredState == TaskState.Running)))
            return null;
        TaskResponse? member = tasks.Find(t => t.DesiredState == TaskState.Running && t.NodeID == context.Swarm.NodeId);
        if (member?.Status?.ContainerStatus?.ContainerID is not { } container)
            return null;
        AgentSession session = SessionIn(container);
        string json = AgentProtocol.Write(request, await new AgentClient(context).FactsAsync(cancel));
        var read = await Observation.OfAsync(
            () => session.AskAsync(json).WaitAsync(context.Scale.Of(s_timeout), context.Clock, cancel),
            cancel
        );
        return read.IsSeen(out string? output, out _) ? AgentProtocol.Read<T>(new(true, 0, output, "")) : null;
    }

    public void Dispose() => Close(static _ => true);

    private AgentSession SessionIn(string container)
    {
        lock (_sessions)
        {
            Close(static s => s.HasEnded);
            if (_sessions.LastOrDefault()?.AcceptsRequests(container) != true)
                _sessions.Add(new(context.Swarm, container));
            return _sessions[^1];
        }
    }

    private void Close(Predicate<AgentSession> selected)
    {
        lock (_sessions)
        {
            foreach (AgentSession session in _sessions.FindAll(selected))
            {
                _sessions.Remove(session);
                session.Dispose();
            }
        }
    }
}
