using System.CommandLine;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;

namespace HAPostgres.Runtime.Commands;

/// <summary>Stops a whole cluster, in the order of <see cref="StopOrder"/>. Cut short anywhere, it goes on where it ended.</summary>
internal static class StopCommand
{
    private static readonly Option<string?> s_confirm = new("--confirm")
    {
        Description = "Confirm with the cluster name instead of a prompt.",
        HelpName = "cluster",
    };

    public static CommandDefinition Definition { get; } =
        new(
            "stop",
            "Shut down the cluster cleanly. All data is kept. Run 'start' to start it again.",
            static async (context, parsed, cancel) =>
            {
                await RunAsync(context, parsed.GetValue(s_confirm), cancel);
                return ExitCode.Success;
            }
        )
        {
            Guard = new(true, InMaintenance.Refused, true, "Patroni would exit without stopping PostgreSQL") { WorksStopped = true },
            Options = [s_confirm],
            Examples =
            [
                "stop                                 stop before powering off all hosts",
                "stop --confirm orders                stop without a prompt",
            ],
        };

    /// <param name="confirm">The cluster's name, typed; null to ask for it.</param>
    public static async Task RunAsync(CommandContext context, string? confirm, CancellationToken cancel)
    {
        string cluster = context.Topology.Name;
        IReadOnlyList<SwarmService> services = await context.Swarm.ServicesAsync(cluster, cancel);
        if (services.Count == 0)
            throw new DeployException(ExitCode.Failed, $"{cluster} is not deployed.", "Run 'deploy' first.");
        string? leader = await LeaderAsync(context, services, cancel);
        context.Report.ConfirmTyped(
            $"All connections to {cluster} will be closed, and the cluster will be unavailable until you run 'start'. All data is kept.",
            cluster,
            confirm
        );
        foreach (IGrouping<StopOrder, SwarmService> group in StopOrders.Group(context.Topology, services, leader))
        {
            await context.Report.StepAsync(
                $"stop {StopOrders.Text(group.Key)}",
                $"Stopping {StopOrders.Text(group.Key)}",
                async () =>
                {
                    foreach (SwarmService service in group)
                        await StoppedService.StopAsync(context, service, group.Key == StopOrder.Leader, cancel);
                    foreach (SwarmService service in group)
                        await ServiceScale.EndedAsync(context, service.Spec!.Name!, cancel);
                }
            );
        }
        context.Report.Good("stopped", $"{cluster}. Its data is kept. Run 'start' to start it again.");
        context.Report.Json(new { Stopped = true });
    }

    /// <returns>Null where nobody leads, or the leader has stopped already.</returns>
    private static async Task<string?> LeaderAsync(CommandContext context, IReadOnlyList<SwarmService> services, CancellationToken cancel)
    {
        if (MemberServices.Of(context.Topology, services).All(static m => m.Kind != MemberKind.Patroni || StoppedService.Is(m.Service)))
            return null;
        ClusterView view = await ClusterObserver.SeeAsync(context, cancel);
        if (view.Leader is null)
            context.Report.Warn("leader", "the cluster has no leader; the members will hold an election after 'start'");
        return view.Leader?.Name;
    }
}
