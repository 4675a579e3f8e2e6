using Docker.DotNet.Models;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Backups;

/// <summary>Runs a job with the host, image, storage and secrets of a repository's service.</summary>
internal sealed class RepositoryJob(CommandContext context, BackupRepository repository)
{
    /// <summary>The error code if another backup or verification is in progress.</summary>
    public const string Locked = "locked";

    private const double MinPauseSeconds = 15;
    private const double MaxPauseSeconds = 300;

    /// <summary>Repeats the job while it is <see cref="Locked"/>, which means that its work has not started.</summary>
    /// <param name="waiting">The message that explains the wait.</param>
    /// <param name="limit">Applies to the wait and to the job separately.</param>
    public async Task<AgentResult<T>> RunWhenUnlockedAsync<T>(
        IAgentRequest<T> request,
        string waiting,
        TimeSpan limit,
        CancellationToken cancel
    )
    {
        long start = context.Clock.GetTimestamp();
        AgentResult<T> result = await RunAsync(request, limit, cancel);
        if (result.Code == Locked)
            context.Report.Line("waiting", waiting);
        while (result.Code == Locked && context.Clock.GetElapsedTime(start) < limit)
        {
            // Each attempt creates a Swarm service, so the pause grows to a tenth of the time that has passed.
            double pause = Math.Clamp(context.Clock.GetElapsedTime(start).TotalSeconds / 10, MinPauseSeconds, MaxPauseSeconds);
            await Task.Delay(TimeSpan.FromSeconds(pause), context.Clock, cancel);
            result = await RunAsync(request, limit, cancel);
        }
        return result;
    }

    public async Task<AgentResult<T>> RunAsync<T>(IAgentRequest<T> request, TimeSpan limit, CancellationToken cancel)
    {
        ClusterTopology topology = context.Topology;
        ContainerSpec running = await BackupProbe.ContainerAsync(context, repository.Name, cancel);
        string inner = $"{topology.Name}_{topology.Networks.Internal}";
        SwarmJob job = new()
        {
            Image = running.Image ?? "",
            Environment = (running.Env ?? [])
                .Select(static e => e.Split('=', 2))
                .Where(static e => e.Length == 2)
                .ToDictionary(static e => e[0], static e => e[1]),
            NodeId = repository.Host is { } host
                ? (await BackupProbe.NodeAsync(context, "backup", host, cancel)).Id
                : await RunningOnAsync(cancel),
            Mounts = [.. (running.Mounts ?? []).Where(static m => m.Target == "/var/lib/pgbackrest")],
            Configs = [.. running.Configs ?? []],
            Secrets = [.. running.Secrets ?? []],
            Networks = repository.IsRemote ? [inner, $"{topology.Name}_{ServiceNames.RepositoryNetwork}"] : [inner],
            Limit = limit,
        };
        return await new AgentClient(context).RunAsync(request, job, cancel);
    }

    private async Task<string> RunningOnAsync(CancellationToken cancel) =>
        (await context.Swarm.FindTasksAsync($"{context.Topology.Name}_{repository.Name}", cancel))
            ?.FirstOrDefault(static t => t.Status?.State == TaskState.Running)
            ?.NodeID
        ?? throw DeployException.Failed(
            $"Service {repository.Name} has no running task.",
            $"Run 'status' and 'logs {repository.Name}' to find the cause."
        );

    [AgentJob("stanza", "backup.repository.update_stanza")]
    internal sealed record UpdateStanza : IAgentRequest<Done>;
}
