using Docker.DotNet.Models;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Proxies;

namespace HAPostgres.Runtime.Commands;

/// <summary>
/// Starts a cluster that <see cref="StopCommand"/> stopped. The member that led starts before the others and so leads again: nobody else
/// has its last records.
/// </summary>
internal static class StartCommand
{
    public static CommandDefinition Definition { get; } =
        new(
            "start",
            "Start a cluster after 'stop'. The previous leader becomes the leader again.",
            static async (context, _, cancel) =>
            {
                await RunAsync(context, cancel);
                return ExitCode.Success;
            }
        )
        {
            Guard = new(true, InMaintenance.Allowed, false, "the members are stopped, so maintenance mode does not apply")
            {
                WorksStopped = true,
            },
            Examples = ["start                                start and wait until the cluster is ready"],
        };

    public static async Task RunAsync(CommandContext context, CancellationToken cancel)
    {
        string cluster = context.Topology.Name;
        IReadOnlyList<SwarmService> services = await context.Swarm.ServicesAsync(cluster, cancel);
        if (services.Count == 0)
            throw new DeployException(ExitCode.Failed, $"{cluster} is not deployed.", "Run 'deploy' first.");
        if (!services.Any(StoppedService.Is))
        {
            context.Report.Good("started", $"{cluster} is not stopped");
            context.Report.Json(new { Stopped = false });
            return;
        }
        // What is missing, such as a host that does not come back, keeps nobody from the rest.
        List<DeployException> missing = [];
        foreach (IGrouping<StopOrder, SwarmService> group in StopOrders.Group(context.Topology, services, leader: null).Reverse())
        {
            await context.Report.StepAsync(
                $"start {StopOrders.Text(group.Key)}",
                $"Starting {StopOrders.Text(group.Key)}",
                async () =>
                {
                    foreach (SwarmService service in group)
                        await StoppedService.StartAsync(context, service, cancel);
                    try
                    {
                        await WaitAsync(context, group, cancel);
                    }
                    catch (DeployException e) when (e.ExitCode == ExitCode.TimedOut && group.Key != StopOrder.Etcd)
                    {
                        context.Report.Warn(StopOrders.Text(group.Key), e.Message);
                        missing.Add(e);
                    }
                    foreach (SwarmService service in group)
                        await StoppedService.ForgetLeaderAsync(context, service, cancel);
                }
            );
        }
        if (missing.Count > 0)
            throw missing[0];
        context.Report.Good("started", cluster);
        context.Report.Json(new { Stopped = false });
    }

    private static Task WaitAsync(CommandContext context, IGrouping<StopOrder, SwarmService> started, CancellationToken cancel) =>
        started.Key switch
        {
            StopOrder.Etcd => HasQuorumAsync(context, cancel),
            StopOrder.Leader => LeadsAsync(context, MemberServices.Of(context.Topology, started.First())!.Name, cancel),
            StopOrder.Replicas => ClusterHealth.WaitAsync(context, cancel),
            StopOrder.Connections => new PublishedPorts(context).WaitAsync($"{context.Topology.Name} is started", cancel),
            _ => Task.CompletedTask,
        };

    private static async Task HasQuorumAsync(CommandContext context, CancellationToken cancel)
    {
        string missing = "";
        bool has = await Wait.UntilAsync(
            context.Clock,
            context.Options.Timeout,
            async () =>
            {
                var look = await Observation.OfAsync(() => EtcdProbe.LookAsync(context, cancel), cancel);
                bool seen = look.IsSeen(out IReadOnlyList<EtcdView>? members, out string? reason);
                missing = seen ? $"only {members!.Count(static m => m.Healthy)} of {members!.Count} members are healthy" : reason!;
                return seen && members!.Count(static m => m.Healthy) >= context.Topology.Etcd.Quorum;
            },
            cancel
        );
        if (!has)
            throw new DeployException(
                ExitCode.TimedOut,
                $"etcd has no quorum {context.Options.Timeout.TotalSeconds:0} s after it was started, so no leader can be elected: "
                    + $"{missing}.",
                "Run 'status' to see which hosts are down. Run 'start' again when they are available."
            );
    }

    private static async Task LeadsAsync(CommandContext context, string member, CancellationToken cancel)
    {
        bool leads = await Wait.UntilAsync(
            context.Clock,
            context.Options.Timeout,
            async () => (await context.Observer.LookAsync(cancel)).IsSeen(out ClusterView? view, out _) && view.ServingLeader is not null,
            cancel
        );
        if (!leads)
            throw new DeployException(
                ExitCode.TimedOut,
                $"The previous leader, {member}, has not become the leader {context.Options.Timeout.TotalSeconds:0} s after it was "
                    + "started.",
                $"Check 'logs {member}'. If the member cannot be recovered, run 'failover' to promote another member."
            );
    }
}
