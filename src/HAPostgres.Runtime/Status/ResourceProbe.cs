using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Status;

/// <summary>What each container of the stack uses, asked of every host's own engine by a one-shot service there.</summary>
internal static class ResourceProbe
{
    /// <param name="unseen">Takes what could not be read of a host, and why.</param>
    public static async Task<IReadOnlyList<ContainerUse>> RunAsync(
        CommandContext context,
        IReadOnlyList<SwarmNode> nodes,
        Action<string> unseen,
        CancellationToken cancel
    )
    {
        IReadOnlyList<SwarmNode> hosts = NodeLabels.ActiveHosts(context.Topology, nodes);
        List<ContainerUse> all = [];
        var looks = await Task.WhenAll(hosts.Select(n => Observation.OfAsync(() => HostAsync(context, n, cancel), cancel)));
        foreach ((SwarmNode host, var look) in hosts.Zip(looks))
        {
            if (!look.IsSeen(out Readings<Usage>? read, out string? reason))
            {
                unseen($"the containers on {host.Hostname}: {reason}");
                continue;
            }
            foreach ((string name, string error) in read.Errors)
                unseen($"the containers on {host.Hostname}: Docker returned no statistics for {name} ({error})");
            foreach ((string name, Usage use) in read.Values)
            {
                // The name is "stack_service.slot.task".
                string service = ServiceKinds.KeyOf(context.Topology, name.Split('.')[0]);
                all.Add(new(host.Hostname, service, use.CpuPercent, Size(use.Memory), Size(use.MemoryLimit)));
            }
        }
        return [.. all.OrderBy(static u => u.Node, StringComparer.Ordinal).ThenBy(static u => u.Service, StringComparer.Ordinal)];
    }

    private static string Size(double? bytes) => bytes is { } b ? $"{b / (1 << 20):0} MB" : "";

    private static async Task<Readings<Usage>> HostAsync(CommandContext context, SwarmNode node, CancellationToken cancel) =>
        (await new AgentClient(context).RunAsync(new Request(), HostJob.On(node) with { Limit = TimeSpan.FromMinutes(1) }, cancel)).Value;

    [AgentJob("stats", "host.engine.statistics", Reads = true)]
    internal sealed record Request : IAgentRequest<Readings<Usage>>;

    internal sealed record Usage(double? CpuPercent, double? Memory, double? MemoryLimit);
}
