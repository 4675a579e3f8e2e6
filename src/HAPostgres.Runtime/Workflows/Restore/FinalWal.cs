using Docker.DotNet.Models;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Members;

namespace HAPostgres.Runtime.Workflows.Restore;

/// <summary>Archives the last writes before a restore. A failure is only a warning, because it may be the reason for the restore.</summary>
internal sealed class FinalWal(CommandContext context)
{
    private static readonly TimeSpan s_pushLimit = TimeSpan.FromMinutes(10);

    /// <returns>The leader; null if there is none or it cannot archive.</returns>
    public Task<string?> SwitchAsync(CancellationToken cancel) =>
        TryAsync(() => InternalJob.AsSuperuser(context).RunAsync(new Switch(), cancel), cancel);

    /// <summary>Clients commit until the leader stops, and a stopping server does not wait for the repositories.</summary>
    public Task PushAsync(string member, CancellationToken cancel) =>
        TryAsync(
            async () =>
            {
                ClusterTopology topology = context.Topology;
                ContainerSpec container = await BackupProbe.ContainerAsync(context, member, cancel);
                SwarmJob job = await new MemberData(context).JobAsync(member, cancel);
                job = job with
                {
                    Environment = new Dictionary<string, string> { ["PGBACKREST_STANZA"] = BackupProbe.Stated(topology).Stanza },
                    Configs = [.. container.Configs ?? []],
                    Networks = [$"{topology.Name}_{topology.Networks.Internal}"],
                    Limit = s_pushLimit,
                };
                return await new AgentClient(context).RunAsync(new Push(), job, cancel);
            },
            cancel
        );

    private async Task<T?> TryAsync<T>(Func<Task<AgentResult<T>>> run, CancellationToken cancel)
    {
        if ((await Observation.OfAsync(async () => (await run()).Value, cancel)).IsSeen(out T? result, out string? reason))
            return result;
        context.Report.Warn(
            "archive",
            $"could not archive the last WAL ({reason}). The restore continues. Recent writes may "
                + "exist only in the retained data directories: no restore can reach them, and 'restore --discard' deletes them"
        );
        return default;
    }

    [AgentJob("switch-wal", "restore.final_wal.switch")]
    internal sealed record Switch : IAgentRequest<string>;

    [AgentJob("push-wal", "restore.final_wal.push")]
    internal sealed record Push : IAgentRequest<Done>;
}
