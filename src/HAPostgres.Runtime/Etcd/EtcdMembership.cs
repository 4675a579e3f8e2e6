using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Etcd;

/// <summary>
/// Brings etcd from the members that it has to those that the manifest wants. It looks again after every step, so a run that was killed is
/// continued by the next one, wherever it was.
/// </summary>
internal sealed class EtcdMembership(CommandContext context)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(15);

    /// <summary>How long a container may need to start and to compare its volume with the member list.</summary>
    private static readonly ScaledLimit s_startup = ScaledLimit.Docker(TimeSpan.FromSeconds(90));

    private readonly EtcdAdministration _etcd = new(context);

    /// <summary>The member list as last read, or as the last step left it.</summary>
    private EtcdCluster? _live;

    /// <summary>The IDs of the members that the next read of the databases is expected to show as learners.</summary>
    private HashSet<string> _storedLearners = [];

    private ClusterTopology Topology => context.Topology;

    private IReadOnlyList<WantedEtcdMember> Wanted =>
        [.. Topology.Etcd.Members.Select(m => new WantedEtcdMember(m.Name, m.Host, _etcd.PeerUrl(m), HostUrl(m)))];

    /// <summary>The name by which the others find a member's host. The members' certificate is for all names of the cluster.</summary>
    public static string HostName(ClusterTopology topology, EtcdMember member) => $"{member.Name}_host.{topology.Domain}";

    private string? HostUrl(EtcdMember member) =>
        Topology.Etcd.HostPort is int port ? $"https://{HostName(Topology, member)}:{port}" : null;

    /// <summary>The steps that are left, for a plan; nothing where no cluster exists yet.</summary>
    /// <param name="remove">Whether members that the manifest does not have may be taken off the list.</param>
    public async Task<IReadOnlyList<EtcdStep>> PlanAsync(bool remove, CancellationToken cancel)
    {
        IReadOnlyList<DeployedMember> deployed = await DeployedAsync(cancel);
        if (deployed.Count == 0)
            return [];
        EtcdCluster live = (await LookAsync(deployed, stored: true, cancel)).Need(
            "The etcd member list",
            "Run 'status' to check the etcd members."
        );
        return await StepsAsync(live, deployed, remove, cancel);
    }

    /// <summary>The steps that are left during a deployment. If the member list cannot be read, there are none.</summary>
    /// <param name="last">The step that has just ended; null to read the member list again.</param>
    public async Task<IReadOnlyList<EtcdStep>> ReplanAsync(EtcdStep? last, bool remove, CancellationToken cancel)
    {
        IReadOnlyList<DeployedMember> deployed = await DeployedAsync(cancel);
        if (last is not null && _live is { } after)
        {
            IReadOnlyList<EtcdStep> left = await StepsAsync(after, deployed, remove, cancel);
            // A running container joins automatically. The step stays, so that the numbers match the plan.
            if (last.Kind is EtcdStepKind.Add or EtcdStepKind.AddVoter && HasJoined(after, last.Member))
                return [new(EtcdStepKind.Start, last.Member), .. left];
            // A step does not copy the databases, so they are read after the last step of a series.
            if (
                after.DatabaseRead
                || last.Kind == EtcdStepKind.AddHostUrl
                || (left is [{ Kind: not EtcdStepKind.AddHostUrl } next, ..] && next.Leaves == last.Leaves)
            )
                return left;
        }
        if ((await LookAsync(deployed, stored: true, cancel)).IsSeen(out EtcdCluster? live, out string? reason))
            return await StepsAsync(live, deployed, remove, cancel);
        context.Report.Warn("etcd", $"could not read the member list, so membership is left unchanged: {reason}");
        return [];
    }

    /// <summary>Executes the next step of the latest plan.</summary>
    /// <param name="place">Creates or updates the service of a member; the second argument says whether it exists.</param>
    public async Task TakeAsync(EtcdStep step, Func<string, bool, Task> place, CancellationToken cancel)
    {
        if (step.Kind != EtcdStepKind.Start || !HasJoined(_live!, step.Member))
            _live = await TakeAsync(place, step, _live!, await DeployedAsync(cancel), cancel);
        if (step.Kind == EtcdStepKind.Promote && _live!.ForgetsPromotions)
            _storedLearners.Add(step.Id);
    }

    private static bool HasJoined(EtcdCluster live, string member) => live.Members.Any(m => m.Name == member && m.Healthy);

    private async Task<IReadOnlyList<EtcdStep>> StepsAsync(
        EtcdCluster live,
        IReadOnlyList<DeployedMember> deployed,
        bool remove,
        CancellationToken cancel
    )
    {
        _live = live;
        if (live.DatabaseRead)
            _storedLearners = [.. live.Members.Where(static m => m.StoredAsLearner).Select(static m => m.Id)];
        var services = await ServicesAsync(deployed, live, cancel);
        MayLeave leave = remove ? MayLeave.All : MayLeave.Nobody;
        IReadOnlyList<EtcdStep> steps = EtcdSteps.Of(Wanted, live, services, leave);
        // The expected steps keep the total constant. They must not be next, because only a read can show that they are needed.
        EtcdCluster expected = live with
        {
            Members = [.. live.Members.Select(m => m with { StoredAsLearner = _storedLearners.Contains(m.Id) })],
        };
        if (steps is [var next, ..] && EtcdSteps.Of(Wanted, expected, services, leave) is [var first, ..] all && first == next)
            steps = all;
        // Members leave late in a deployment, and the steps that follow a removal must not overtake it.
        int early = steps.TakeWhile(static s => !s.Leaves).Count();
        return [.. steps.Select((s, i) => s with { Leaves = i >= early && s.Kind != EtcdStepKind.AddHostUrl })];
    }

    /// <returns>Names of members that vote and that the database has as learners.</returns>
    /// <exception cref="DeployException">No database could be read.</exception>
    public async Task<IReadOnlyList<string>> StoredAsLearnersAsync(CancellationToken cancel) =>
        (await LookAsync(await DeployedAsync(cancel), stored: true, cancel)).IsSeen(out EtcdCluster? live, out _) && live.DatabaseRead
            ? [.. live.Members.Where(static m => m.StoredAsLearner).Select(static m => m.Name)]
            : throw DeployException.Failed(
                "could not read the database of any etcd member, so it is unknown whether a member would lose its vote with etcd 3.6"
            );

    /// <summary>Before members restart in another image: refuses where a vote would be lost by it.</summary>
    /// <exception cref="DeployException">The database has a voting member as a learner, or none could be read.</exception>
    public async Task RefuseLossOfVotesAsync(CancellationToken cancel)
    {
        IReadOnlyList<DeployedMember> deployed = await DeployedAsync(cancel);
        // Without a quorum no vote is counted that could be lost, and the other image may be what brings the members back.
        if (!(await LookAsync(deployed, stored: true, cancel)).IsSeen(out EtcdCluster? live, out string? reason))
        {
            context.Report.Warn(
                "etcd",
                $"could not reach a quorum to check whether a member would lose its vote with the new image: {reason}"
            );
            return;
        }
        if (!live.DatabaseRead)
            throw DeployException.PreconditionMissing(
                "Could not read the database of any etcd member, so it is unknown whether a member would lose its vote with etcd 3.6 "
                    + "(etcd issue 19557). No etcd member was updated.",
                "Check that Docker has disk space for a copy of the database on each host. Then run 'deploy' again."
            );
        if (live.Members.Where(static m => m.StoredAsLearner).Select(static m => m.Name).ToList() is { Count: > 0 } names)
            throw DeployException.PreconditionMissing(
                $"The etcd database still records {string.Join(", ", names)} as {(names.Count == 1 ? "a learner" : "learners")}, "
                    + $"although {(names.Count == 1 ? "it votes" : "they vote")}. etcd 3.5.1 to 3.5.19 does not persist a promotion, so "
                    + "the vote would be lost with etcd 3.6. No etcd member was updated.",
                "To repair the record, run 'deploy' with the previous etcd image. This requires an odd number of voting members, all of "
                    + "them healthy. Alternatively, update to etcd 3.5.26 or later, which repairs the record at startup."
            );
    }

    private async Task<EtcdCluster> TakeAsync(
        Func<string, bool, Task> place,
        EtcdStep step,
        EtcdCluster live,
        IReadOnlyList<DeployedMember> deployed,
        CancellationToken cancel
    )
    {
        IReadOnlyCollection<string> names = Names(deployed);
        switch (step.Kind)
        {
            case EtcdStepKind.Add:
                return await _etcd.ChangeAsync(names, new("add-learner", null, Wanted.Single(w => w.Name == step.Member).PeerUrl), cancel);
            case EtcdStepKind.AddVoter:
                string url = Wanted.Single(w => w.Name == step.Member).PeerUrl;
                return await _etcd.ChangeAsync(names, new("add", null, url), cancel);
            case EtcdStepKind.FreeRoom:
                return await _etcd.FreeRoomAsync(names, cancel);
            case EtcdStepKind.Promote:
                return await _etcd.ChangeAsync(names, new("promote", step.Id), cancel);
            case EtcdStepKind.MoveLeader:
                // The former leader is taken off the list next, without another look at the databases: that takes half a minute, in
                // which etcd's members may move the leadership back, off the host of PostgreSQL's leader.
                return (await _etcd.ChangeAsync(names, new("move-leader", step.Id), cancel)).WithDatabaseOf(live);
            case EtcdStepKind.Remove or EtcdStepKind.RemoveLost:
                return await _etcd.ChangeAsync(names, new("remove", step.Id), cancel);
            case EtcdStepKind.AddHostUrl or EtcdStepKind.RemoveHostUrl:
                WantedEtcdMember member = Wanted.Single(w => w.Name == step.Member);
                string[] urls = member.HostUrl is null ? [member.PeerUrl] : [member.PeerUrl, member.HostUrl];
                return await _etcd.ChangeAsync(names, new("update", step.Id, urls), cancel);
            case EtcdStepKind.Place:
                await place(step.Member, deployed.Any(d => d.Name == step.Member));
                return live;
            default:
                await place(step.Member, deployed.Any(d => d.Name == step.Member));
                return await JoinedAsync(step, cancel);
        }
    }

    private async Task<EtcdCluster> JoinedAsync(EtcdStep step, CancellationToken cancel)
    {
        EtcdCluster? joined = null;
        WaitProgress progress = new(context.Report, context.Clock);
        string url = Wanted.Single(w => w.Name == step.Member).PeerUrl;
        await Wait.UntilAsync(
            context.Clock,
            context.Options.Timeout,
            async () =>
            {
                if (
                    (await LookAsync(await DeployedAsync(cancel), stored: false, cancel)).IsSeen(out EtcdCluster? live, out _)
                    && live.At(url) is { Started: true, Healthy: true }
                )
                    joined = live;
                progress.Report(joined is null ? $"{step.Member} has not joined the etcd cluster yet" : null);
                return joined is not null;
            },
            cancel
        );
        return joined
            ?? throw new ServiceFailure(
                $"{Topology.Name}_{step.Member}",
                ExitCode.TimedOut,
                $"{step.Member} did not join the etcd cluster within {context.Options.Timeout.TotalSeconds:0} s.",
                "The other members and the quorum size are unaffected. Fix the cause, then run 'deploy' again to resume."
            );
    }

    private async Task<Observation<EtcdCluster>> LookAsync(IReadOnlyList<DeployedMember> deployed, bool stored, CancellationToken cancel)
    {
        Observation<EtcdCluster> live = await _etcd.LookAsync(Names(deployed), s_patience, stored, cancel);
        if (!live.IsSeen(out _, out string? reason) && deployed.Any(d => Wanted.All(w => w.Name != d.Name || w.Host != d.Host)))
        {
            throw DeployException.PreconditionMissing(
                $"The manifest changes the etcd membership, but no quorum responded ({reason}). Nothing was changed.",
                "Run 'status' to find the etcd members that are down and bring them back, or deploy the previous manifest first."
            );
        }
        return live;
    }

    private async Task<IReadOnlyDictionary<string, EtcdService>> ServicesAsync(
        IReadOnlyList<DeployedMember> deployed,
        EtcdCluster live,
        CancellationToken cancel
    )
    {
        Dictionary<string, EtcdService> services = [];
        foreach (DeployedMember member in deployed)
        {
            bool silent = live.Members.Any(m => m.Name == member.Name && !m.Healthy);
            services[member.Name] = new EtcdService(
                member.Host,
                LostData: silent && await RefusesAsync(member, deployed, cancel),
                IsScaledDown: member.Service.Spec!.Mode?.Replicated?.Replicas == 0
            );
        }
        return services;
    }

    /// <summary>On a replacement host, the container may not have examined its volume yet, so this waits until it exits or joins.</summary>
    private async Task<bool> RefusesAsync(DeployedMember member, IReadOnlyList<DeployedMember> deployed, CancellationToken cancel)
    {
        bool refuses = false;
        await Wait.UntilAsync(
            context.Clock,
            context.Scale.Of(s_startup),
            async () =>
            {
                IReadOnlyList<TaskResponse> tasks = await context.Swarm.TasksAsync(member.Service.ID!, cancel);
                refuses = EtcdExits.Of(member.Service.UpdatedAt, tasks) is not null;
                return refuses || !await IsOnReplacementAsync(tasks, cancel) || await HasJoinedAsync();
            },
            cancel
        );
        return refuses;

        async Task<bool> HasJoinedAsync() =>
            (await LookAsync(deployed, stored: false, cancel)).IsSeen(out EtcdCluster? live, out _) && HasJoined(live, member.Name);
    }

    /// <summary>Whether the newest task is on a ready node, while Swarm still lists a running task on a node that is down.</summary>
    private async Task<bool> IsOnReplacementAsync(IReadOnlyList<TaskResponse> tasks, CancellationToken cancel)
    {
        IReadOnlyList<SwarmNode> nodes = await context.Swarm.NodesAsync(cancel);
        string? current = tasks.FirstOrDefault(static t => t.NodeID is { Length: > 0 })?.NodeID;
        return nodes.Any(n => n.Ready && n.Id == current)
            && tasks.Any(t => t.Status?.State == TaskState.Running && nodes.Any(n => !n.Ready && n.Id == t.NodeID));
    }

    private async Task<IReadOnlyList<DeployedMember>> DeployedAsync(CancellationToken cancel) =>
        [
            .. MemberServices
                .Of(Topology, await context.Swarm.ServicesAsync(Topology.Name, cancel))
                .Where(static m => m.Kind == MemberKind.Etcd),
        ];

    private List<string> Names(IReadOnlyList<DeployedMember> deployed) =>
        [.. deployed.Select(static d => d.Name).Union(Wanted.Select(static w => w.Name))];
}
