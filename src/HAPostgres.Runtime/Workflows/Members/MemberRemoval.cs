using Docker.DotNet;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Membership;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Leaders;

namespace HAPostgres.Runtime.Workflows.Members;

/// <summary>
/// Takes members that left the manifest out of a cluster that is healthy without them. A member's service is removed last, since it is the
/// record from which an interrupted removal goes on.
/// </summary>
internal sealed class MemberRemoval(CommandContext context, DataDeletion deletion)
{
    private ClusterTopology Topology => context.Topology;

    /// <summary>The leader's role goes to a member that stays and is there already, where one that leaves has it.</summary>
    public async Task LeadByStayingMemberAsync(CancellationToken cancel)
    {
        IReadOnlyList<DeployedMember> leaving = await LeavingAsync(cancel);
        ClusterView view = await ClusterObserver.SeeAsync(context, cancel);
        if (view.Leader is not { } leader || leaving.All(m => m.Name != leader.Name))
            return;
        MemberView next = Successor(view, await WorkInProgress.ReadAsync(context, cancel))
            ?? throw DeployException.Failed(
                $"The leader {leader.Name} is no longer in the manifest, and no remaining member can be promoted "
                    + $"({string.Join("; ", view.Members)}). No member was changed.",
                "Wait until 'status' shows a remaining member as a streaming, synchronous replica, then run 'deploy' again."
            );
        await HandOverAsync(leader, next, cancel);
    }

    /// <summary>Removes a member: one of Patroni leaves its cluster first, one of etcd has left etcd's list already.</summary>
    public async Task RemoveAsync(string name, CancellationToken cancel)
    {
        DeployedMember member = (await LeavingAsync(cancel)).Single(m => m.Name == name);
        await (member.Kind == MemberKind.Patroni ? RemovePatroniAsync(member, cancel) : RemoveServiceAsync(member, cancel));
    }

    /// <summary>Members of the swarm that the manifest does not have.</summary>
    private async Task<IReadOnlyList<DeployedMember>> LeavingAsync(CancellationToken cancel) =>
        [.. MemberServices.Of(Topology, await context.Swarm.ServicesAsync(Topology.Name, cancel)).Where(m => !IsWanted(m.Name))];

    private async Task RemovePatroniAsync(DeployedMember member, CancellationToken cancel)
    {
        ClusterView view = await HealthyAsync(static _ => true, cancel);
        if (view.Leader!.Name == member.Name)
        {
            ClusterView ready = await HealthyAsync(v => Successor(v) is not null, cancel);
            MemberView next = Successor(ready, await WorkInProgress.ReadAsync(context, cancel))!;
            await HandOverAsync(view.Leader, next, cancel);
            view = await HealthyAsync(v => v.Leader!.Name != member.Name, cancel);
        }
        await SyncStandbyHandover.WhileAsync(context, view, member.Name, () => EndAsync(member, cancel), cancel);
        await RemoveServiceAsync(member, cancel);
        // Its key in etcd has the lifetime of the leader's lock.
        TimeSpan limit = Topology.Patroni.Ttl.TimeSpan + (2 * Topology.Patroni.LoopWait.TimeSpan) + TimeSpan.FromSeconds(15);
        if (
            !await Wait.UntilAsync(
                context.Clock,
                limit,
                async () =>
                    (await context.Observer.LookAsync(cancel)).IsSeen(out ClusterView? now, out _)
                    && now.Members.All(m => m.Name != member.Name),
                cancel
            )
        )
            context.Report.Warn(
                member.Name,
                $"still listed by Patroni {limit.TotalSeconds:0} s after it stopped. The entry expires automatically."
            );
        await HealthyAsync(static _ => true, cancel);
    }

    private async Task HandOverAsync(MemberView leader, MemberView next, CancellationToken cancel)
    {
        context.Report.Line("patroni", $"switching over from {leader.Name} to {next.Name}");
        await Switchover.RunAsync(context, next.Name, cancel);
    }

    /// <summary>The best candidate that stays in the cluster.</summary>
    private MemberView? Successor(ClusterView view, WorkInProgress? work = null) =>
        CandidateChoice.Eligible(Topology, view, work?.Known).FirstOrDefault(r => IsWanted(r.Name));

    /// <summary>Waits until the remaining members are healthy and the condition holds.</summary>
    private async Task<ClusterView> HealthyAsync(Func<ClusterView, bool> condition, CancellationToken cancel)
    {
        GateWait wait = new(context, Gate.MembersExcept(name => !IsWanted(name)))
        {
            Deploys = true,
            Until = state =>
                state.Members.Known is { } view && !condition(view)
                    ? $"no remaining member can be promoted ({string.Join("; ", view.Members)})"
                    : null,
        };
        GateResult result = await wait.RunAsync(context.Options.Timeout, cancel);
        return result.Reason is null
            ? result.View
            : throw new DeployException(
                ExitCode.TimedOut,
                $"Member removal timed out after {context.Options.Timeout.TotalSeconds:0} s: {result.Reason}. "
                    + "No more members were removed.",
                "Fix the cause, then run 'deploy' again to resume."
            );
    }

    // To no task first: its end is awaited, and the service stays as the record of what is left to do.
    private async Task RemoveServiceAsync(DeployedMember member, CancellationToken cancel)
    {
        await EndAsync(member, cancel);
        SwarmNode? node = (await context.Swarm.NodesAsync(cancel)).FirstOrDefault(n => n.Label(LabelOf(member)) == member.Host);
        await deletion.RunAsync(context, member, node, cancel);
        await MemberLabels.RemoveAsync(context, member, cancel);
        try
        {
            await context.Swarm.Api.Swarm.RemoveServiceAsync(member.Service.ID!, cancel);
        }
        catch (DockerApiException e) when (e.StatusCode == System.Net.HttpStatusCode.NotFound)
        {
            // Another client was faster.
        }
        context.Report.Good(
            "removed",
            $"{member.Name} ({(deletion.Wanted ? "data deleted" : $"data kept in {member.Data} on {node?.Hostname ?? member.Host}")})"
        );
    }

    private async Task EndAsync(DeployedMember member, CancellationToken cancel)
    {
        await ServiceScale.SetAsync(context, member.Service.Spec!.Name!, 0, cancel);
        await ServiceScale.EndedAsync(context, member.Service.Spec.Name!, cancel);
    }

    private string LabelOf(DeployedMember member) => Topology.LabelPrefix + (member.Kind == MemberKind.Etcd ? "etcd" : "patroni");

    private bool IsWanted(string name) =>
        Topology.Patroni.Members.Any(m => m.Name == name) || Topology.Etcd.Members.Any(m => m.Name == name);
}
