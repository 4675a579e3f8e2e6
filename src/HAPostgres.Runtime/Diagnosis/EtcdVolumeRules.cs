using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Planning;
using static HAPostgres.Runtime.Diagnosis.Finding;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>
/// Each etcd member needs a usable volume with the same data. A deployment adds the other members again, for which it needs a quorum.
/// </summary>
internal sealed class EtcdVolumeRules(ClusterTopology manifest, ClusterState state) : Rules(manifest, state)
{
    private readonly DeployedMember[] _members = state.Active(manifest, MemberKind.Etcd);
    private readonly Dictionary<string, EtcdExit> _exits = state.EtcdExits(manifest);

    private int Quorum => (_members.Length / 2) + 1;

    /// <summary>The quorum does not need a member that a repair has removed.</summary>
    private bool CanFormQuorum => _members.Length - _exits.Count(static e => e.Value != EtcdExit.Removed) >= Quorum;

    public override IEnumerable<Finding> Find() =>
        _members.Any(IsForced) ? _members.Where(IsForced).Select(Interrupted)
        : _members.Any(static m => RepairStep.ReduceEtcd.IsPrivate(m.Service.Spec!)) && CanFormQuorum ? [InterruptedReduction()]
        : _exits.Count > 0 ? [.. Differing(), Lost()]
        : Differing();

    private IEnumerable<Finding> Differing()
    {
        var copies = (State.Etcd.Known ?? [])
            .Where(static m => m.Copy is not null)
            .GroupBy(static m => m.Copy, static m => m.Name)
            .ToList();
        if (copies.Count < 2)
            yield break;
        string what =
            $"the etcd members hold different data ({string.Join(" / ", copies.Select(List))}), so a failover can fail or lose commits";
        yield return Repair(Problem("etcd-data-differs", "etcd", what).Fails("etcd"), Reduction());
    }

    private Finding InterruptedReduction() =>
        Repair(
            Outage("etcd-repair-interrupted", "etcd", "a repair of the etcd members was interrupted, so etcd may not serve the cluster"),
            Reduction()
        );

    private static RepairStep.ReduceEtcd Reduction() =>
        new() { Warning = "After the repair, a running leader remains the leader. Without one, all members must compare their data." };

    /// <summary>If the member is still the only one with data, its record may not have been discarded yet.</summary>
    private Finding Interrupted(DeployedMember member) =>
        Repair(
            Outage(
                "etcd-quorum-forced",
                member.Name,
                "a repair was interrupted while it forced a quorum, so etcd does not serve the cluster"
            ),
            Runs(member) && _exits.Count > 0 && _members.Count(Runs) < Quorum
                ? new RepairStep.ForceQuorum(member)
                : new RepairStep.EndForcedQuorum(member)
        );

    private Finding Lost()
    {
        Finding lost = Outage("etcd-volume-lost", List(_exits.Keys), "the etcd member has lost its data or its membership");
        List<DeployedMember> running = [.. _members.Where(Runs)];
        bool hasNoQuorum = State.Etcd.Known?.Any(static m => m.Healthy) == false;
        // Without a quorum, a panic is not caused by an outdated volume.
        var others = _members.Except(running).Where(m => _exits.GetValueOrDefault(m.Name, EtcdExit.Panicked) == EtcdExit.Panicked);
        if (others.Where(m => IsHostDown(m) || (hasNoQuorum && Fails(m))).Select(static m => m.Name).ToList() is [_, ..] away)
            return Repair(
                lost.First($"Bring back {List(away)}. If the host is lost, replace it. If 'logs' shows damaged data, delete the volume.")
            );
        if (!hasNoQuorum || others.Any() || IsServiceMissing() || running is not [var survivor, ..] || running.Count >= Quorum)
            return Repair(lost);
        // The other members that have data must be too few for a second quorum.
        string[] removed = [.. _exits.Keys.Where(m => _exits[m] == EtcdExit.Removed)];
        return running.Count - 1 + removed.Length < Quorum
            ? Repair(lost, new RepairStep.ForceQuorum(survivor))
            : Repair(lost.First($"Delete the etcd volumes of {List(removed)}, which belong to another etcd cluster than {survivor.Name}."));
    }

    private static bool IsForced(DeployedMember member) =>
        member.Service.Spec!.TaskTemplate!.ContainerSpec!.Env?.Contains(RepairStep.ForceQuorum.Variable) == true;

    private bool Runs(DeployedMember member) =>
        State.TasksOf(member.Service).Any(t => t.Status?.State == TaskState.Running && State.Nodes.Any(n => n.Ready && n.Id == t.NodeID));

    private bool Fails(DeployedMember member) =>
        member.Service.ServiceStatus?.DesiredTasks > 0 && MemberTasks.FailsRepeatedly(State.TasksOf(member.Service));

    private bool IsHostDown(DeployedMember member) => State.NodeOf(Deployed, member.Host) is not { Availability: "active" };

    /// <summary>The deployment creates such a service, and its volume may have data.</summary>
    private bool IsServiceMissing() =>
        State
            .DeployedTopologies.SelectMany(static t => t.Etcd.Members.Select(static m => m.Name))
            .Intersect(Manifest.Etcd.Members.Select(static m => m.Name))
            .Except(_members.Select(static m => m.Name))
            .Any();
}
