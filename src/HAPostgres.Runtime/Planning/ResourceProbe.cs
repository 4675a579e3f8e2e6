using Docker.DotNet.Models;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Status;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Planning;

/// <summary>
/// The resource usage of the stack's containers, as their health checks have recorded it. If a host lacks a record, a job asks its engine.
/// </summary>
internal static class ResourceProbe
{
    public static async Task<Measurement<ContainerUse>> RunAsync(CommandContext context, ClusterState state, CancellationToken cancel)
    {
        ClusterTopology topology = context.Topology;
        var records = await context.Local.TryAsync(new ReadRecords(), cancel) is { Succeeded: true } local ? local.Value.Values : [];
        var hosts = await Task.WhenAll(
            NodeLabels
                .ActiveHosts(topology, state.Nodes)
                .Select(async n => Recorded(topology, state, n, records) ?? await MeasureAsync(context, n, cancel))
        );
        var rows = hosts
            .SelectMany(static h => h.Rows)
            .OrderBy(static u => u.Node, StringComparer.Ordinal)
            .ThenBy(static u => u.Service, StringComparer.Ordinal);
        return new([.. rows], [.. hosts.SelectMany(static h => h.Unseen)]);
    }

    /// <param name="records">The records of each member's host, by member.</param>
    /// <returns>Null unless every container on the host has a record.</returns>
    private static Measurement<ContainerUse>? Recorded(
        ClusterTopology topology,
        ClusterState state,
        SwarmNode host,
        Dictionary<string, UsageRecord[]> records
    )
    {
        (string Service, long? Limit)[] containers =
        [
            .. from task in state.Tasks
            where task.NodeID == host.Id && task.Status?.State is TaskState.Starting or TaskState.Running
            join service in state.Services on task.ServiceID equals service.ID
            select (ServiceKinds.KeyOf(topology, service.Spec!.Name!), task.Spec?.Resources?.Limits?.MemoryBytes),
        ];
        List<ContainerUse> rows =
        [
            .. from record in containers.SelectMany(c => records.GetValueOrDefault(c.Service, [])).DistinctBy(static r => r.Service)
            join container in containers on record.Service equals container.Service
            select new ContainerUse(host.Hostname, record.Service, record.CpuPercent, Size(record.Memory), Size(container.Limit)),
        ];
        return rows.Count > 0 && rows.Count == containers.Length ? new(rows, []) : null;
    }

    private static async Task<Measurement<ContainerUse>> MeasureAsync(CommandContext context, SwarmNode host, CancellationToken cancel)
    {
        SwarmJob job = HostJob.On(host) with { Limit = TimeSpan.FromMinutes(1) };
        var look = await Observation.OfAsync(
            async () => (await new AgentClient(context).RunAsync(new Request(), job, cancel)).Value,
            cancel
        );
        if (!look.IsSeen(out Readings<Usage>? read, out string? reason))
            return new([], [$"the containers on {host.Hostname}: {reason}"]);
        // A container's name is "stack_service.slot.task".
        var rows =
            from use in read.Values
            let service = ServiceKinds.KeyOf(context.Topology, use.Key.Split('.')[0])
            select new ContainerUse(host.Hostname, service, use.Value.CpuPercent, Size(use.Value.Memory), Size(use.Value.MemoryLimit));
        var unseen = read.Errors.Select(e => $"the containers on {host.Hostname}: Docker returned no statistics for {e.Key} ({e.Value})");
        return new([.. rows], [.. unseen]);
    }

    private static string Size(double? bytes) => bytes is { } b ? $"{b / (1 << 20):0} MB" : "";

    [AgentJob("usage", "host.usage.read", Reads = true)]
    internal sealed record ReadRecords : IAgentRequest<Readings<UsageRecord[]>>;

    internal sealed record UsageRecord(string Service, double? CpuPercent, double Memory);

    [AgentJob("stats", "host.engine.statistics", Reads = true)]
    internal sealed record Request : IAgentRequest<Readings<Usage>>;

    internal sealed record Usage(double? CpuPercent, double? Memory, double? MemoryLimit);
}
