using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Workflows.Lifecycle;

/// <summary>Starts a stopped cluster. The previous leader starts before the replicas, because only it has the last WAL records.</summary>
internal sealed class StartWorkflow(CommandContext context) : IWorkflow<ILookup<StopOrder, SwarmService>>
{
    public OperationKind Kind => OperationKind.Start;

    public async Task<ILookup<StopOrder, SwarmService>> ObserveAsync(UnfinishedOperation? unfinished, CancellationToken cancel)
    {
        IReadOnlyList<SwarmService> services = await StopOrders.DeployedAsync(context, cancel);
        return StopOrders.Group(context.Topology, unfinished is not null || services.Any(StoppedService.Is) ? services : [], leader: null);
    }

    public IEnumerable<Step> Plan(ILookup<StopOrder, SwarmService> state)
    {
        SharedSteps shared = new(context);
        foreach (IGrouping<StopOrder, SwarmService> group in state.OrderByDescending(static g => g.Key))
        {
            string subject = StopOrders.Text(group.Key);
            yield return new("start", subject, $"start {subject}", Effect.Nothing, cancel => StartAsync(state, group.Key, cancel));
            // Only etcd is required. A host that does not return must not keep the other services stopped.
            if (group.Key == StopOrder.Etcd)
                yield return new("wait", "etcd", "wait for the etcd quorum", Effect.Nothing, WaitForQuorumAsync);
            else if (group.Key == StopOrder.Leader && MemberServices.Of(context.Topology, group.First())!.Name is var leader)
                yield return shared.WaitForLeader(
                    leader,
                    $"Check 'logs {leader}'. If the member cannot be recovered, run 'failover' to promote another member."
                ) with
                {
                    DefersFailure = true,
                };
            else if (group.Key == StopOrder.Replicas)
                yield return shared.WaitForReplicas();
            else if (group.Key == StopOrder.Connections)
                yield return shared.WaitForPorts($"{context.Topology.Name} is started");
        }
    }

    public IEnumerable<Confirmation> Confirmations(ILookup<StopOrder, SwarmService> state) => [];

    public Checkpoint Checkpoint(ILookup<StopOrder, SwarmService> state) =>
        new($"a start of {context.Topology.Name}", "Run 'start' to finish it.");

    private async Task StartAsync(ILookup<StopOrder, SwarmService> services, StopOrder group, CancellationToken cancel)
    {
        foreach (SwarmService leader in group < StopOrder.Leader ? services[StopOrder.Leader] : [])
            await StoppedService.ForgetLeaderAsync(context, leader, cancel);
        foreach (SwarmService service in services[group])
            await StoppedService.StartAsync(context, service, cancel);
    }

    private async Task WaitForQuorumAsync(CancellationToken cancel)
    {
        (TimeSpan limit, int quorum) = (context.Options.Timeout, context.Topology.Etcd.Quorum);
        Observation<int> look = await Observation.PatientlyAsync(
            context.Clock,
            limit,
            () => Observation.OfAsync(async () => (await EtcdProbe.LookAsync(context, cancel)).Count(static m => m.Healthy), cancel),
            cancel,
            healthy => healthy >= quorum
        );
        if (!look.IsSeen(out int healthy, out string? reason) || healthy < quorum)
            throw new DeployException(
                ExitCode.TimedOut,
                $"etcd has no quorum {limit.TotalSeconds:0} s after it was started, so no leader can be elected: "
                    + $"{reason ?? $"only {healthy} of {context.Topology.Etcd.Members.Count} members are healthy"}.",
                "Run 'status' to see which hosts are down. Run 'start' again when they are available."
            );
    }
}
