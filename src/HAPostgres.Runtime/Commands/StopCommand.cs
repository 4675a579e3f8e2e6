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
        Description = "This cluster's name, where there is no terminal to type it on.",
        HelpName = "cluster",
    };

    public static CommandDefinition Definition { get; } =
        new(
            "stop",
            "Stop the whole cluster, in the order that loses nothing. All data stays, and 'start' brings it back.",
            static async (context, parsed, cancel) =>
            {
                await RunAsync(context, parsed.GetValue(s_confirm), cancel);
                return ExitCode.Success;
            }
        )
        {
            Guard = new(true, InMaintenance.Refused, true, "Patroni would end and leave its PostgreSQL running") { WorksStopped = true },
            Options = [s_confirm],
            Examples =
            [
                "stop                                 before all hosts are switched off",
                "stop --confirm orders                without a terminal",
            ],
        };

    /// <param name="confirm">The cluster's name, typed; null to ask for it.</param>
    public static async Task RunAsync(CommandContext context, string? confirm, CancellationToken cancel)
    {
        string cluster = context.Topology.Name;
        IReadOnlyList<SwarmService> services = await context.Swarm.ServicesAsync(cluster, cancel);
        if (services.Count == 0)
            throw new DeployException(ExitCode.Failed, $"{cluster} is not deployed.", "'deploy' makes it.");
        string? leader = await LeaderAsync(context, services, cancel);
        context.Report.ConfirmTyped(
            $"This ends all connections to {cluster}, and nobody can read or write until 'start'. All data stays.",
            cluster,
            confirm
        );
        foreach (IGrouping<StopOrder, SwarmService> group in StopOrders.Group(context.Topology, services, leader))
        {
            await context.Report.StepAsync(
                $"stop {StopOrders.Text(group.Key)}",
                async () =>
                {
                    foreach (SwarmService service in group)
                        await StoppedService.StopAsync(context, service, group.Key == StopOrder.Leader, cancel);
                    foreach (SwarmService service in group)
                        await ServiceScale.EndedAsync(context, service.Spec!.Name!, cancel);
                }
            );
        }
        context.Report.Good("stopped", $"{cluster}; its data stays, and 'start' brings it back");
        context.Report.Json(new { Stopped = true });
    }

    /// <returns>Null where nobody leads, or the leader has stopped already.</returns>
    private static async Task<string?> LeaderAsync(CommandContext context, IReadOnlyList<SwarmService> services, CancellationToken cancel)
    {
        if (MemberServices.Of(context.Topology, services).All(static m => m.Kind != MemberKind.Patroni || StoppedService.Is(m.Service)))
            return null;
        ClusterView view = await ClusterObserver.SeeAsync(context, cancel);
        if (view.Leader is null)
            context.Report.Warn("leader", "nobody leads; 'start' lets the members find one");
        return view.Leader?.Name;
    }
}
