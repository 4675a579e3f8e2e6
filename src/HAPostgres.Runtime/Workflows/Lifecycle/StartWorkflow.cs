using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Deploy;
using HAPostgres.Runtime.Workflows.Repair;

namespace HAPostgres.Runtime.Workflows.Lifecycle;

/// <summary>Starts a stopped cluster. The previous leader starts before the replicas, because only it has the last WAL records.</summary>
internal sealed class StartWorkflow(CommandContext context) : IWorkflow<ILookup<StopOrder, SwarmService>>
{
    private const string Diagnose = "Run 'doctor' to find the cause and its repair.";

    private readonly ElectionWatch _election = new(context);

    public OperationKind Kind => OperationKind.Start;

    public async Task<ILookup<StopOrder, SwarmService>> ObserveAsync(UnfinishedOperation? unfinished, CancellationToken cancel)
    {
        IReadOnlyList<SwarmService> services = await StopOrders.DeployedAsync(context, cancel);
        ClusterState swarm = await new StateReader(context).StackAsync(cancel);
        if (await NodeReservations.ShortagesAsync(context, swarm, swarm.Specs, swarm.Nodes, cancel) is [_, ..] shortages)
            throw DeployException.Failed(
                string.Join(Environment.NewLine, shortages),
                "Nothing was started. Stop the other services or lower their reservations, then run 'start' again."
            );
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
                yield return UnlessRejected(UnlessWaiting(shared.WaitForLeader(leader, Diagnose)), group);
            else if (group.Key == StopOrder.Replicas)
                yield return UnlessRejected(shared.WaitForReplicas(), group.Concat(state[StopOrder.Leader]));
            else if (group.Key == StopOrder.Connections)
                yield return UnlessRejected(shared.WaitForPorts($"{context.Topology.Name} is started"), group);
        }
    }

    public IEnumerable<Confirmation> Confirmations(ILookup<StopOrder, SwarmService> state) => [];

    public Checkpoint Checkpoint(ILookup<StopOrder, SwarmService> state) =>
        Workflows.Checkpoint.Of($"a start of {context.Topology.Name}", "start");

    /// <summary>If the previous leader cannot rely on etcd's record, it waits until the other members have started.</summary>
    private Step UnlessWaiting(Step wait) => wait with { Run = cancel => Wait.FirstAsync(cancel, wait.Run, _election.WaitForReportAsync) };

    /// <summary>Ends a wait if a host lacks the image of one of the services, so that the other hosts can serve clients.</summary>
    private Step UnlessRejected(Step wait, IEnumerable<SwarmService> services)
    {
        return wait with { DefersFailure = true, Run = cancel => Wait.FirstAsync(cancel, wait.Run, WatchAsync) };

        async Task WatchAsync(CancellationToken cancel)
        {
            TaskFailures failures = new(await context.Swarm.StackTasksAsync(context.Topology.Name, cancel));
            while (true)
            {
                await Task.Delay(TimeSpan.FromSeconds(2), context.Clock, cancel);
                await _election.CheckAsync(cancel);
                foreach (SwarmService service in services)
                {
                    if (
                        failures
                            .New(await context.Swarm.TasksAsync(service.ID!, cancel))
                            .FirstOrDefault(static t => TaskFailure.IsImageMissing(t.Status!.Err ?? "")) is
                        { } task
                    )
                        throw DeployException.Failed($"{service.Spec!.Name} cannot start ({TaskFailure.Describe(task)}).", Diagnose);
                }
            }
        }
    }

    private async Task StartAsync(ILookup<StopOrder, SwarmService> services, StopOrder group, CancellationToken cancel)
    {
        foreach (SwarmService leader in group < StopOrder.Leader ? services[StopOrder.Leader] : [])
            await StoppedService.ForgetLeaderAsync(context, leader, cancel);
        if (group == StopOrder.Leader)
            await _election.ConfirmRecordAsync(cancel);
        foreach (SwarmService service in services[group])
            await StoppedService.StartAsync(context, service, cancel);
    }

    /// <summary>The loss of an etcd volume shows only after its service has started, so the repair runs again.</summary>
    private async Task WaitForQuorumAsync(CancellationToken cancel)
    {
        HashSet<string> lost = [];
        StateReader reader = new(context);
        // After a forced quorum, one member is enough.
        Gate quorum = Gate.EtcdMembers(least: 1);
        if ((await new GateWait(context, quorum) { Read = ReadAsync }.RunAsync(context.Options.Timeout, cancel)).Reason is { } reason)
            throw new DeployException(
                ExitCode.TimedOut,
                $"etcd has no quorum {context.Options.Timeout.TotalSeconds:0} s after it was started, so no leader can be elected: "
                    + $"{reason}.",
                "Run 'doctor' to find the cause, then run 'start' again."
            );

        async Task<ClusterState> ReadAsync(ClusterState state)
        {
            state = await reader.WithClusterAsync(state, quorum.Parts, TimeSpan.Zero, cancel);
            if (quorum.IsOpen(context.Topology, state))
                return state;
            int known = lost.Count;
            lost.UnionWith((await reader.SwarmAsync(cancel)).EtcdExits(context.Topology).Keys);
            if (lost.Count > known)
                await new ClusterRepair(context, RepairScope.Infrastructure).RunAsync(new(context), [], cancel);
            return state;
        }
    }
}
