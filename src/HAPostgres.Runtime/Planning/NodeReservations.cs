using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Planning;

/// <summary>
/// Adds up the reservations of all services on each node. If they exceed the node, a pending task takes the place of the next task that
/// restarts, which may belong to another cluster.
/// </summary>
internal static class NodeReservations
{
    private static readonly Resource[] s_resources =
    [
        new("CPUs", "cpus", static n => n.NanoCpus, static r => r.NanoCPUs, static amount => CpuCount.Text(amount / 1_000_000_000m)),
        new(
            "memory",
            "memory",
            static n => n.Memory.Bytes,
            static r => r.MemoryBytes,
            static amount => $"{(amount + (1 << 20) - 1) >> 20}MB"
        ),
    ];

    /// <param name="wanted">All services of the cluster after the change.</param>
    /// <param name="nodes">The nodes with their labels after the change.</param>
    /// <returns>A message for each shortage that the change would cause or increase.</returns>
    public static async Task<IReadOnlyList<string>> ShortagesAsync(
        CommandContext context,
        ClusterState before,
        IReadOnlyList<ServiceSpec> wanted,
        IReadOnlyList<SwarmNode> nodes,
        CancellationToken cancel
    )
    {
        var growing = (
            from node in nodes
            from resource in s_resources
            let own = wanted.Select(s => (s.Name!, resource.Of(s) * PinnedTasks(s, node, nodes))).Where(static s => s.Item2 > 0).ToList()
            let present = before.Nodes.First(n => n.Id == node.Id)
            where resource.Capacity(node) > 0
            where
                own.Sum(static s => s.Item2) > before.Services.Sum(s => resource.Of(s.Spec!) * PinnedTasks(s.Spec!, present, before.Nodes))
            select (Node: node, Resource: resource, Own: own)
        ).ToList();
        if (growing.Count == 0)
            return [];
        SwarmService[] others =
        [
            .. (await context.Swarm.AllServicesAsync(cancel)).ExceptBy(before.Services.Select(static s => s.ID), static s => s.ID),
        ];
        var running = (await context.Swarm.AllTasksAsync(cancel))
            .Where(static t => t is { DesiredState: <= TaskState.Running, Status.State: <= TaskState.Running })
            .ToLookup(static t => (t.ServiceID, t.NodeID));
        return
        [
            .. from g in growing
            let foreign = (
                from service in others
                // A pinned service needs its place even while it has no task, for example during its update.
                let tasks = Math.Max(PinnedTasks(service.Spec!, g.Node, nodes), running[(service.ID, g.Node.Id)].Count())
                select (service.Spec!.Name!, g.Resource.Of(service.Spec!) * tasks)
            )
                .Where(static s => s.Item2 > 0)
                .ToList()
            let excess = g.Own.Concat(foreign).Sum(static s => s.Item2) - g.Resource.Capacity(g.Node)
            where excess > 0
            select $"The reservations of {g.Resource.Name} do not fit on {g.Node.Hostname}, which has {g.Resource.Text(g.Resource.Capacity(g.Node))}. "
                + $"{context.Topology.Name} would reserve {g.Resource.Describe(g.Own)}"
                + (foreign.Count == 0 ? "" : $", and other services reserve {g.Resource.Describe(foreign)}")
                + $". Lower resources.reservations.{g.Resource.Setting} of the services on that host by {g.Resource.Text(excess)} in total, "
                + "or use another host.",
        ];
    }

    /// <summary>The tasks that can run only on this node.</summary>
    private static long PinnedTasks(ServiceSpec service, SwarmNode node, IReadOnlyList<SwarmNode> nodes) =>
        !Accepts(service, node) ? 0
        : service.Mode?.Global is not null ? 1
        : nodes.Count(n => Accepts(service, n)) == 1 ? (long)(service.Mode?.Replicated?.Replicas ?? 0)
        : 0;

    /// <summary>A constraint of another form than those of HAPostgres accepts no node, so only the service's running tasks count.</summary>
    private static bool Accepts(ServiceSpec service, SwarmNode node) =>
        (service.TaskTemplate?.Placement?.Constraints ?? []).All(constraint =>
            constraint.Split("==", StringSplitOptions.TrimEntries) switch
            {
                ["node.role", var role] => node.Manager == (role == "manager"),
                [var key, var value] when key.Split('.', 3) is ["node", "labels", var label] => node.Label(label) == value,
                _ => false,
            }
        );

    private sealed record Resource(
        string Name,
        string Setting,
        Func<SwarmNode, long> Capacity,
        Func<SwarmResources, long?> Reserved,
        Func<long, string> Text
    )
    {
        public long Of(ServiceSpec service) => service.TaskTemplate?.Resources?.Reservations is { } reserved ? Reserved(reserved) ?? 0 : 0;

        public string Describe(List<(string Service, long Amount)> parts) =>
            $"{Text(parts.Sum(static p => p.Amount))} ({string.Join(", ", parts.Select(p => $"{p.Service} {Text(p.Amount)}"))})";
    }
}
