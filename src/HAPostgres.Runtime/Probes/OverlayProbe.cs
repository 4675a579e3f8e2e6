using Docker.DotNet.Models;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Probes;

/// <summary>Sends small and full-size packets from one host to the members' containers on the other hosts.</summary>
internal static class OverlayProbe
{
    public static async Task<Path[]> RunAsync(CommandContext context, SwarmNode source, CancellationToken cancel)
    {
        ClusterTopology topology = context.Topology;
        InternalJob job = new(context)
        {
            Secrets = [],
            Settings = new() { NodeId = source.Id },
        };
        var running =
            from member in MemberServices.Of(topology, await context.Swarm.ServicesAsync(topology.Name, cancel))
            join task in await context.Swarm.StackTasksAsync(topology.Name, cancel) on member.Service.ID equals task.ServiceID
            join node in await context.Swarm.NodesAsync(cancel) on task.NodeID equals node.Id
            where node.Ready && node.Id != source.Id && task is { Status.State: TaskState.Running, DesiredState: TaskState.Running }
            from network in task.NetworksAttachments ?? []
            where network.Network?.Spec?.Name == job.Networks[0]
            select (Name: $"{member.Name}.{topology.Domain}", Address: network.Addresses![0].Split('/')[0], member.Host);
        if (running.DistinctBy(static t => t.Name).ToList() is not { Count: > 0 } targets)
            return [];
        var echoes = (await job.RunAsync(new Request(targets.ToDictionary(static t => t.Name, static t => t.Address)), cancel)).Value;
        return [.. targets.Select(t => new Path(t.Host, echoes[t.Name]))];
    }

    internal sealed record Path(string Host, Echo Echo);

    /// <param name="Largest">The size of the largest packet that returned, or 0.</param>
    /// <param name="Known">Whether the source's Docker Engine knows the target.</param>
    internal sealed record Echo(int Mtu, int Largest, bool Known);

    [AgentJob("overlay", "host.overlay.probe", Reads = true)]
    internal sealed record Request(Dictionary<string, string> Targets) : IAgentRequest<Dictionary<string, Echo>>;
}
