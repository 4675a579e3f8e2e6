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
