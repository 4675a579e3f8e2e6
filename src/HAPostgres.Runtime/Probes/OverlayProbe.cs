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
            select new Target($"{member.Name}.{topology.Domain}", network.Addresses![0].Split('/')[0], member.Host);
        return await SendAsync([.. running.DistinctBy(static t => t.Name)], request => job.RunAsync(request, cancel));
    }

    public static async Task<Path[]> SendAsync(List<Target> targets, Func<Request, Task<AgentResult<Dictionary<string, Echo>>>> run)
    {
        var echoes = targets is [] ? [] : (await run(new(targets.ToDictionary(static t => t.Name, static t => t.Address)))).Value;
        return [.. targets.Select(t => new Path(t.Host, echoes[t.Name]))];
    }

    /// <summary>Each test is a round trip, so one that succeeds clears both hosts. A host that ran no test may simply be down.</summary>
    public static List<Fault> Faults(Dictionary<string, Observation<Path[]>> bySource) =>
        [
            .. from source in bySource
            from path in source.Value.Known ?? []
            where bySource.GetValueOrDefault(path.Host)?.Known is not null
            group path.Echo by string.CompareOrdinal(source.Key, path.Host) < 0
                ? (source.Key, path.Host)
                : (path.Host, source.Key) into pair
            let best = pair.MaxBy(static e => (e.Largest, e.Known))!
            where best.Largest < best.Mtu
            orderby pair.Key
            select new Fault(pair.Key.Item1, pair.Key.Item2, best),
        ];

    /// <param name="Name">The container's name in Swarm's DNS.</param>
    internal sealed record Target(string Name, string Address, string Host);

    /// <summary>Two hosts between which packets are lost.</summary>
    internal sealed record Fault(string First, string Second, Echo Echo);

    internal sealed record Path(string Host, Echo Echo);

    /// <param name="Largest">The size of the largest packet that returned, or 0.</param>
    /// <param name="Known">Whether the source's Docker Engine knows the target.</param>
    internal sealed record Echo(int Mtu, int Largest, bool Known);

    [AgentJob("overlay", "host.overlay.probe", Reads = true)]
    internal sealed record Request(Dictionary<string, string> Targets) : IAgentRequest<Dictionary<string, Echo>>;
}
