using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Workflows.Lifecycle;

/// <summary>Stops all services in the order of <see cref="StopOrder"/>.</summary>
/// <param name="confirm">The cluster's name; null to prompt for it.</param>
internal sealed class StopWorkflow(CommandContext context, string? confirm) : IWorkflow<ILookup<StopOrder, SwarmService>>
{
    private string Cluster => context.Topology.Name;

    public OperationKind Kind => OperationKind.Stop;

    public async Task<ILookup<StopOrder, SwarmService>> ObserveAsync(UnfinishedOperation? unfinished, CancellationToken cancel)
    {
        IReadOnlyList<SwarmService> services = await StopOrders.DeployedAsync(context, cancel);
        bool running = MemberServices
            .Of(context.Topology, services)
            .Any(static m => m.Kind == MemberKind.Patroni && !StoppedService.Is(m.Service));
        string? leader = running ? (await ClusterObserver.SeeAsync(context, cancel)).Leader?.Name : null;
        if (running && leader is null)
            context.Report.Warn("leader", "the cluster has no leader; the members will hold an election after 'start'");
        return StopOrders.Group(context.Topology, services, leader);
    }

    public IEnumerable<Step> Plan(ILookup<StopOrder, SwarmService> state) =>
        state
            .OrderBy(static g => g.Key)
            .Select(group =>
                new SharedSteps(context).Stop(
                    StopOrders.Text(group.Key),
                    Effect.RestartOfLeader,
                    [.. group.Select(static s => s.Spec!.Name!)],
                    (service, cancel) => StoppedService.StopAsync(context, service, group.Key == StopOrder.Leader, cancel)
                )
            );

    public IEnumerable<Confirmation> Confirmations(ILookup<StopOrder, SwarmService> state) =>
        [
            new(
                $"All connections to {Cluster} will be closed, and it will be unavailable until you run 'start'. All data is kept.",
                Cluster,
                confirm
            ),
        ];

    public Checkpoint Checkpoint(ILookup<StopOrder, SwarmService> state) =>
        Workflows.Checkpoint.Of($"a shutdown of {Cluster}", "stop", "to finish it, or 'start' to start the cluster again");
}
