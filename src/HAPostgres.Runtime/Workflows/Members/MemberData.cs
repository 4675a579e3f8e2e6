using System.Globalization;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Members;

/// <summary>Runs jobs on the data directories of members.</summary>
internal sealed class MemberData(CommandContext context)
{
    /// <summary>Long enough to copy a large cluster. A recovery that makes no progress ends itself after ten minutes.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromDays(1);

    /// <summary>Names the directories that keep the previous data.</summary>
    public string NewId() => context.Clock.GetUtcNow().ToString("yyyyMMdd-HHmmss", CultureInfo.InvariantCulture);

    /// <summary>Deletes the renamed data directories on every host.</summary>
    public async Task DiscardAsync(CancellationToken cancel)
    {
        foreach (PatroniMember member in context.Topology.Patroni.Members)
        {
            context.Report.Step($"Deleting the previous data of {member.Name}");
            foreach (string directory in await RunAsync(member.Name, new Discard(), cancel))
                context.Report.Good(member.Name, $"deleted {directory}");
        }
    }

    /// <exception cref="DeployException">The job failed.</exception>
    public async Task<T> RunAsync<T>(string member, IAgentRequest<T> request, CancellationToken cancel) =>
        Succeeded(member, await new AgentClient(context).RunAsync(request, await JobAsync(member, cancel) with { Limit = Limit }, cancel));

    /// <summary>Returns a job with the member's host, image, data and secrets.</summary>
    public async Task<SwarmJob> JobAsync(string name, CancellationToken cancel)
    {
        DeployedMember member = (await MemberFence.MembersAsync(context, cancel)).FirstOrDefault(m => m.Name == name)
            ?? throw DeployException.PreconditionMissing(
                $"The swarm has no service {context.Topology.Name}_{name}.",
                "Run 'deploy' first."
            );
        ContainerSpec container = member.Service.Spec!.TaskTemplate!.ContainerSpec!;
        return new()
        {
            Image = container.Image ?? context.Topology.Patroni.Image,
            NodeId = (await BackupProbe.NodeAsync(context, "patroni", member.Host, cancel)).Id,
            Mounts = [.. (container.Mounts ?? []).Where(static m => m.Target is "/var/lib/postgresql" or "/dev/shm")],
            Secrets = [.. container.Secrets ?? []],
        };
    }

    /// <exception cref="DeployException">The job failed.</exception>
    public static T Succeeded<T>(string member, AgentResult<T> result) =>
        result.Need(
            member,
            result.Code is not (AgentProtocol.Unfinished or AgentProtocol.NoResponse)
                ? "The member's data was not changed."
                : "Run 'status' to see whether an operation is unfinished and how to continue. A restore can start on another "
                    + "member with --member NAME."
        );

    [AgentJob("aside", "storage.directory.retain")]
    internal sealed record Retain(string Id) : IAgentRequest<Done>;

    [AgentJob("discard", "storage.directory.discard")]
    internal sealed record Discard : IAgentRequest<string[]>;
}
