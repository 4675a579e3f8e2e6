using Docker.DotNet.Models;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Probes;

/// <summary>From one host, looks up the names of the tasks on the other hosts, and sends small and full-size packets to members.</summary>
internal static class OverlayProbe
{
    /// <param name="nodeOf">Returns the node of one of the topology's hosts.</param>
    public static async Task<Path[]> RunAsync(
        CommandContext context,
        ClusterTopology deployed,
        Func<string, SwarmNode?> nodeOf,
        SwarmNode source,
        CancellationToken cancel
    )
    {
        string inner = $"{deployed.Name}_{deployed.Networks.Internal}";
        string[] named = [inner, $"{deployed.Name}_{deployed.Networks.Backend}", deployed.Networks.Application];
        IReadOnlyList<SwarmService> services = await context.Swarm.ServicesAsync(deployed.Name, cancel);
        IReadOnlyList<SwarmNode> nodes = await context.Swarm.NodesAsync(cancel);
        IReadOnlyList<DeployedMember> members = MemberServices.Of(deployed, services);
        List<(SwarmNode Node, Target Target)> all = await TasksAsync();
        // A host knows only the names of the networks in which it has a container.
        string[] networks = [.. all.Where(t => t.Node.Id == source.Id).Select(static t => t.Target.Network!).Prepend(inner).Distinct()];
        InternalJob job = new(context)
        {
            Secrets = [],
            Networks = networks,
            Settings = new() { NodeId = source.Id },
        };
        var others = all.Where(t => t.Node.Id != source.Id && networks.Contains(t.Target.Network)).Select(static t => t.Target);
        Path[] paths = await SendAsync([.. others.DistinctBy(static t => t.Address)], request => job.RunAsync(request, cancel));
        if (paths.All(static p => p.Echo.Known is true))
            return paths;
        // A task that has stopped during the test has lost its name for that reason.
        all = await TasksAsync();
        return [.. paths.Where(p => all.Exists(t => t.Target == p.Target))];

        async Task<List<(SwarmNode, Target)>> TasksAsync() =>
            [
                .. from task in await context.Swarm.StackTasksAsync(deployed.Name, cancel)
                join service in services on task.ServiceID equals service.ID
                join node in nodes on task.NodeID equals node.Id
                where node.Ready && task is { Status.State: TaskState.Running, DesiredState: TaskState.Running }
                let member = members.FirstOrDefault(m => m.Service == service)
                let host = member?.Host ?? deployed.Hosts.FirstOrDefault(h => nodeOf(h.Name)?.Id == node.Id)?.Name
                from attachment in task.NetworksAttachments ?? []
                let network = attachment.Network?.Spec?.Name
                where host is not null && named.Contains(network)
                let aliases = task.Spec?.Networks?.FirstOrDefault(n => n.Target == attachment.Network!.ID)?.Aliases ?? []
                let name = member is null ? aliases.FirstOrDefault(service.Spec!.Name!) : $"{member.Name}.{deployed.Domain}"
                select (
                    node,
                    new Target(name, attachment.Addresses![0].Split('/')[0], host)
                    {
                        Service = service.Spec!.Name!,
                        Network = network,
                        IsPinged = member is not null && network == inner,
                        LacksAlias = member is not null && !aliases.Contains(name),
                    }
                ),
            ];
    }

    public static async Task<Path[]> SendAsync(List<Target> targets, Func<Request, Task<AgentResult<Dictionary<string, Echo>>>> run)
    {
        // A name can exist in several networks. With the network as its suffix, Docker looks only in that one.
        Request request = new(
            targets.ToDictionary(static t => t.Address, static t => t.Network is null ? t.Name : $"{t.Name}.{t.Network}"),
            [.. targets.Where(static t => t.IsPinged).Select(static t => t.Address)]
        );
        var echoes = targets is [] ? [] : (await run(request)).Value;
        return [.. targets.Select(t => new Path(t, echoes[t.Address]))];
    }

    /// <summary>Each test is a round trip, so one that succeeds clears both hosts. A host that ran no test may simply be down.</summary>
    public static List<Fault> Faults(Dictionary<string, Observation<Path[]>> bySource) =>
        [
            .. from source in bySource
            from path in source.Value.Known ?? []
            where path.Target.IsPinged && bySource.GetValueOrDefault(path.Host)?.Known is not null
            group path.Echo by string.CompareOrdinal(source.Key, path.Host) < 0
                ? (source.Key, path.Host)
                : (path.Host, source.Key) into pair
            let best = pair.MaxBy(static e => (e.Largest, e.Known))!
            where best.Largest < best.Mtu
            orderby pair.Key
            select new Fault(pair.Key.Item1, pair.Key.Item2, best),
        ];

    /// <returns>Each task with the host that cannot resolve its name.</returns>
    public static IEnumerable<(string Source, Target Target)> LostNames(Dictionary<string, Observation<Path[]>> bySource) =>
        Names(bySource, known: false);

    /// <returns>Each task with the host on which every lookup of its name timed out.</returns>
    public static IEnumerable<(string Source, Target Target)> UncheckedNames(Dictionary<string, Observation<Path[]>> bySource) =>
        Names(bySource, known: null);

    /// <summary>Omits the names between hosts that exchange no packets or that ran no test.</summary>
    private static IEnumerable<(string Source, Target Target)> Names(Dictionary<string, Observation<Path[]>> bySource, bool? known)
    {
        List<Fault> silent = Faults(bySource).FindAll(static f => f.Echo.Largest == 0);
        return from source in bySource
            from path in source.Value.Known ?? []
            where path.Echo.Known == known && bySource.GetValueOrDefault(path.Host)?.Known is not null
            where !silent.Exists(f => (f.First, f.Second) == (source.Key, path.Host) || (f.Second, f.First) == (source.Key, path.Host))
            orderby source.Key
            select (source.Key, path.Target);
    }

    /// <summary>A task in one network.</summary>
    /// <param name="Name">Its name in Swarm's DNS.</param>
    internal sealed record Target(string Name, string Address, string Host)
    {
        public string Service { get; init; } = Name;

        /// <summary>Null if the test uses only one network.</summary>
        public string? Network { get; init; }

        public bool IsPinged { get; init; } = true;

        /// <summary>Whether the name was removed from the service's specification.</summary>
        public bool LacksAlias { get; init; }
    }

    /// <summary>Two hosts between which packets are lost.</summary>
    internal sealed record Fault(string First, string Second, Echo Echo);

    internal sealed record Path(Target Target, Echo Echo)
    {
        public string Host => Target.Host;
    }

    /// <param name="Largest">The size of the largest packet that returned, or 0.</param>
    /// <param name="Known">Whether the target's name resolves to its address; null if every lookup timed out.</param>
    internal sealed record Echo(int Mtu, int Largest, bool? Known);

    /// <param name="Names">By address, like the response.</param>
    [AgentJob("overlay", "host.overlay.probe", Reads = true)]
    internal sealed record Request(Dictionary<string, string> Names, string[] Pinged) : IAgentRequest<Dictionary<string, Echo>>;
}
