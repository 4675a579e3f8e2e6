using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Lifecycle;

/// <summary>The order in which a cluster's services stop; they start the other way round.</summary>
internal enum StopOrder
{
    /// <summary>Whatever clients connect to, so that nothing is written any more.</summary>
    Connections,

    Replicas,

    /// <summary>Alone: beside a replica it would hand over its role.</summary>
    Leader,

    /// <summary>They take the leader's last WAL.</summary>
    Repositories,

    /// <summary>Without it Patroni ends no leadership.</summary>
    Etcd,
}

internal static class StopOrders
{
    /// <exception cref="DeployException">The cluster has no services.</exception>
    public static async Task<IReadOnlyList<SwarmService>> DeployedAsync(CommandContext context, CancellationToken cancel) =>
        await context.Swarm.ServicesAsync(context.Topology.Name, cancel) is { Count: > 0 } services
            ? services
            : throw DeployException.Failed($"{context.Topology.Name} is not deployed.", "Run 'deploy' first.");

    /// <param name="leader">Null if there is no leader, or if its service is already labeled.</param>
    public static ILookup<StopOrder, SwarmService> Group(ClusterTopology topology, IEnumerable<SwarmService> services, string? leader) =>
        services.ToLookup(s => Of(topology, s, leader));

    private static StopOrder Of(ClusterTopology topology, SwarmService service, string? leader) =>
        MemberServices.Of(topology, service) is { } member
            ? member.Kind == MemberKind.Etcd
                ? StopOrder.Etcd
                : StoppedService.Led(service) || member.Name == leader
                    ? StopOrder.Leader
                    : StopOrder.Replicas
            : ServiceKinds.Of(topology, service.Spec!.Name!) == ServiceKind.Backup
                ? StopOrder.Repositories
                : StopOrder.Connections;

    public static string Text(StopOrder order) =>
        order switch
        {
            StopOrder.Connections => "poolers and proxies",
            StopOrder.Replicas => "replicas",
            StopOrder.Leader => "the leader",
            StopOrder.Repositories => "backup repositories",
            _ => "etcd",
        };
}
