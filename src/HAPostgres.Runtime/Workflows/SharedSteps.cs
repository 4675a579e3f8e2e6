using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Workflows.Members;

namespace HAPostgres.Runtime.Workflows;

/// <summary>Steps that several operations use.</summary>
internal sealed class SharedSteps(CommandContext context)
{
    /// <summary>Stops services and waits until their containers have exited.</summary>
    /// <param name="stop">Changes one service so that it has no tasks.</param>
    public Step Stop(string subject, Effect effect, IReadOnlyList<string> services, Func<string, CancellationToken, Task> stop) =>
        new("stop", subject, $"stop {subject}", effect, cancel => StopAsync(services, stop, cancel));

    /// <summary>Stops and fences the members. The leader stops last, because it would hand over its role to a running replica.</summary>
    public Step StopMembers(IEnumerable<DeployedMember> members, string? leader) =>
        new("stop", "members", "stop all members", Effect.RestartOfLeader, async cancel =>
        {
            foreach (var group in members.GroupBy(m => m.Name == leader, static m => m.Service.Spec!.Name!).OrderBy(static g => g.Key))
            {
                // Swarm forgets a stopping task at the next update of its service, so the wait must precede the fence.
                await StopAsync([.. group], (service, token) => ServiceScale.SetAsync(context, service, 0, token), cancel);
                foreach (string service in group)
                    await MemberFence.FenceAsync(context, service, cancel);
            }
        });

    public Step StartMembers(string subject, IEnumerable<DeployedMember> members) =>
        new("start", subject, $"start {subject}", Effect.Nothing, cancel => MemberFence.ReleaseAsync(context, members, cancel));

    /// <summary>Renames the data directories of stopped members, so that they copy the data when they start.</summary>
    /// <param name="start">Whether each member then starts, even if another member's host is down.</param>
    public Step RenameData(string subject, IReadOnlyList<DeployedMember> members, string id, bool start) =>
        new(
            "rename-data",
            subject,
            $"rename the data directories of {subject}{(start ? " and start them" : "")}",
            Effect.DataAtRisk,
            async cancel =>
            {
                Task[] moves = [.. members.Select(m => new MemberData(context).RunAsync(m.Name, new MemberData.Retain(id), cancel))];
                await Task.WhenAny(Task.WhenAll(moves));
                await MemberFence.ReleaseAsync(context, members.Where((_, i) => start && moves[i].IsCompletedSuccessfully), cancel);
                await Task.WhenAll(moves);
                context.Report.Line("kept", $"the previous data is in data.before-{id} on each member; 'restore --discard' deletes it");
            }
        );

    /// <summary>Lets Patroni accept other data, and elect any member.</summary>
    public Step ClearPatroniState() =>
        new("clear-state", "etcd", "clear Patroni's state in etcd", Effect.Nothing, new EtcdAdministration(context).ClearPatroniStateAsync);

    /// <param name="accepts">Whether a view with a serving leader is the expected one; null to accept any.</param>
    public Step WaitForLeader(string member, string remedy, Func<ClusterView, bool>? accepts = null) =>
        new("wait", "leader", $"wait for {member} to become the leader", Effect.Nothing, async cancel =>
        {
            TimeSpan limit = context.Options.Timeout;
            GateWait wait = new(context, Gate.Leader)
            {
                Until = state => accepts?.Invoke(state.Members.Known!) == false ? $"the leader is {state.Members.Known!.Leader}" : null,
            };
            if ((await wait.RunAsync(limit, cancel)).Reason is { } reason)
                throw new DeployException(
                    ExitCode.TimedOut,
                    $"{member} has not become the leader within {limit.TotalSeconds:0} s: {reason}.",
                    remedy
                );
        }) { SpanName = "leader" };

    public Step WaitForReplicas() =>
        new("wait", "replicas", "wait for the replicas", Effect.Nothing, cancel => GateWait.ForMembersAsync(context, Gate.Members, cancel))
        {
            SpanName = "replicas",
            DefersFailure = true,
        };

    /// <param name="achieved">The start of the error message, such as "The cluster is restored".</param>
    public Step WaitForPorts(string achieved) =>
        new("wait", "ports", "check the published ports", Effect.Nothing, cancel => GateWait.ForPortsAsync(context, achieved, cancel))
        {
            SpanName = "ports",
            DefersFailure = true,
        };

    private async Task StopAsync(IReadOnlyList<string> services, Func<string, CancellationToken, Task> stop, CancellationToken cancel)
    {
        foreach (string service in services)
            await stop(service, cancel);
        foreach (string service in services)
            await ServiceScale.EndedAsync(context, service, cancel);
    }
}
