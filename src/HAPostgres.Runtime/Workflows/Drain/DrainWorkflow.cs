using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Leaders;

namespace HAPostgres.Runtime.Workflows.Drain;

/// <summary>Takes a host out of service. The operation stays unfinished until <see cref="DrainFinish"/> has returned the host.</summary>
internal sealed class DrainWorkflow(CommandContext context, string host) : IWorkflow<SpareHost>
{
    private readonly DrainChecks _checks = new(context, host);

    public OperationKind Kind => OperationKind.Drain;

    public async Task<SpareHost> ObserveAsync(UnfinishedOperation? unfinished, CancellationToken cancel)
    {
        foreach (UnfinishedOperation other in await UnfinishedOperation.ReadAsync(context, cancel))
        {
            if (other.Kind == Kind ? other.Data.GetString() != host : other.Kind != OperationKind.DatabaseRestore)
                throw other.Rejection($"drain {host}");
        }
        SpareHost state = await _checks.RunAsync(cancel);
        await _checks.WarnAsync(state.Deployed, state.Node, cancel);
        if (state.Leads)
            _ = CandidateChoice.ForSwitchover(state.Deployed, state.View, null);
        return state;
    }

    public IEnumerable<Step> Plan(SpareHost state)
    {
        if (state.Leads)
            yield return new("switchover", host, $"move the leader away from {host}", Effect.Switchover, SwitchOverAsync);
        yield return new("drain", host, $"stop all tasks on {host}", Effect.Restart, DrainAsync)
        {
            Stops = [.. state.Deployed.Patroni.Members.Where(m => m.Host == host).Select(static m => m.Name)],
        };
    }

    public IEnumerable<Confirmation> Confirmations(SpareHost state) => [new($"Take {host} out of service?")];

    public Checkpoint Checkpoint(SpareHost state) =>
        new($"a drain of {host}", $"Run 'drain {host} --finish' to return the host, or 'drain {host}' to prepare it for a reboot.", host)
        {
            Standing = "the host is out of service",
        };

    private async Task SwitchOverAsync(CancellationToken cancel)
    {
        // The prompt may have been open for a long time.
        if (!(await _checks.RunAsync(cancel)).Leads)
            return;
        await Switchover.RunAsync(context, to: null, cancel);
        await GateWait.ForMembersAsync(context, Gate.Members, cancel);
    }

    private async Task DrainAsync(CancellationToken cancel)
    {
        await GateWait.ForQuorumAsync(context, cancel);
        (ClusterTopology deployed, SwarmNode node, bool leads, ClusterView view) = await _checks.RunAsync(cancel);
        if (leads)
            throw DeployException.Failed($"{host} has become the leader. Do not reboot it.", $"Run 'drain {host}' again.");
        string member = deployed.Patroni.Members.FirstOrDefault(m => m.Host == host)?.Name ?? "";
        // The job of the handover must start on another node.
        if (node.Availability == "active")
            await context.Swarm.UpdateNodeAsync(node.Id, static spec => spec.Availability = "pause", cancel);
        await SyncStandbyHandover.WhileAsync(
            context,
            view,
            member,
            () => context.Swarm.UpdateNodeAsync(node.Id, static spec => spec.Availability = "drain", cancel),
            cancel
        );
        await WaitForTasksAsync(node, cancel);
        if (
            member.Length > 0
            && (await context.Swarm.TasksAsync($"{context.Topology.Name}_{member}", cancel)).FirstOrDefault(t => t.NodeID == node.Id)
                is { Status.ContainerStatus.ExitCode: > 0 and var code }
        )
            context.Report.Warn(member, $"its container exited with code {code}, so PostgreSQL may need crash recovery at its next start");
        await _checks.RunAsync(cancel);
    }

    private async Task WaitForTasksAsync(SwarmNode node, CancellationToken cancel)
    {
        TimeSpan limit = context.Options.Timeout + context.Topology.Patroni.StopGracePeriod.TimeSpan;
        if (!await Wait.UntilAsync(context.Clock, limit, HaveStoppedAsync, cancel))
            throw new DeployException(
                ExitCode.TimedOut,
                $"Tasks are still running on {host} after {limit.TotalSeconds:0} s.",
                $"Run 'drain {host}' again."
            );

        async Task<bool> HaveStoppedAsync()
        {
            // A node that stops responding during the wait may still be shutting its member down.
            HashSet<string> down = node.Ready ? [] : [node.Id];
            IReadOnlyList<TaskResponse> tasks = await context.Swarm.AllTasksAsync(cancel);
            return !tasks.Any(t => t.NodeID == node.Id && t.ServiceID is { Length: > 0 } && ServiceScale.MayRun(t, down));
        }
    }
}
