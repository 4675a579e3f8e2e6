using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Runtime.Workflows.Standby;

/// <summary>Compares this cluster with the one in <c>standbyOf</c>, and rejects role changes that are unsafe. Changes nothing.</summary>
internal sealed class ClusterPair(CommandContext context)
{
    /// <summary>In bytes. A larger lag would delay the shutdown of the leader for too long.</summary>
    private const long CaughtUp = 16 << 20;

    private string Name => context.Topology.Name;

    public StandbyTopology Other =>
        context.Topology.StandbyOf
        ?? throw DeployException.PreconditionMissing(
            $"The manifest of {Name} does not specify a cluster to replicate from.",
            "Set standbyOf, build, and run 'deploy'."
        );

    /// <returns>The positions of this cluster's leader, and of the other cluster's leader or archive.</returns>
    public async Task<(WalPosition Here, Observation<WalPosition> Theirs)> CheckPromotionAsync(string leader, CancellationToken cancel)
    {
        (WalPosition here, Observation<WalPosition> theirs) = await PositionsAsync(leader, cancel);
        if (!theirs.IsSeen(out WalPosition? there, out _))
            return (here, theirs);
        FollowedHistory history = new(Other.Cluster, here, there);
        // A demoted cluster may be behind on the same history.
        if (!history.Follows && (!there.IsStandby || there.HasLeft(here)))
            throw DeployException.Failed(
                $"{Name} {history}. {Name} is missing the writes since then. Nothing was changed.",
                $"{FollowedHistory.Remedy(context.Topology)} Then run 'promote' again."
            );
        if (!there.IsStandby && Other.Hosts.Count > 0)
            throw DeployException.Failed(
                $"{Other.Cluster} still accepts writes, so a promotion would cause split-brain. Nothing was changed.",
                $"Run 'demote' for {Other.Cluster} first. That command stops writes and waits until all of them are replicated."
            );
        return (here, theirs);
    }

    /// <returns>This cluster's history; null if the other cluster accepts writes and this one must be rewound.</returns>
    public async Task<TimelineHistory?> CheckDemotionAsync(ClusterView view, bool discardWrites, CancellationToken cancel)
    {
        if (Other.Hosts.Count == 0)
            throw DeployException.PreconditionMissing(
                $"standbyOf specifies only a repository for {Other.Cluster}, so 'demote' cannot verify that all writes of "
                    + $"{Name} have been replicated. Nothing was changed.",
                $"Set standbyOf.hosts to hosts that publish the leader of {Other.Cluster}, build, and run 'deploy'."
            );
        if (view.ServingLeader is not { } leader)
            throw DeployException.Failed($"{Name} has no leader.", "Run 'status' and 'doctor' to find the cause.");
        (WalPosition here, Observation<WalPosition> theirs) = await PositionsAsync(leader.Name, cancel);
        if (!theirs.IsSeen(out WalPosition? there, out string? unseen))
            throw DeployException.PreconditionMissing(
                $"The state of {Other.Cluster} could not be read ({unseen}), so demotion could leave no cluster that accepts "
                    + "writes. Nothing was changed.",
                "Check the hosts and port in standbyOf. Run 'status' for the other cluster to check that it has a leader."
            );
        if (!there.IsStandby)
            return discardWrites
                ? null
                : throw DeployException.Failed(
                    $"{Other.Cluster} accepts writes and is not a standby of {Name}. Nothing was changed.",
                    $"If it was promoted while this cluster was down, run 'demote --discard-writes' to make {Name} its "
                        + "standby. This deletes the writes that were not replicated."
                );
        if (there.HasLeft(here))
            throw DeployException.Failed(
                $"{Other.Cluster} has diverged from {Name}: it {new FollowedHistory(Name, there, here)}. Nothing " + "was changed.",
                $"Run 'demote --discard-writes' for {Other.Cluster} to rebuild it from {Name}, then run 'demote' again."
            );
        if (here.Bytes - there.Bytes > CaughtUp)
            throw DeployException.Failed(
                $"{Other.Cluster} is {here.Bytes - there.Bytes} bytes of WAL behind. Nothing was changed.",
                "Wait for it to catch up. Run 'status' for that cluster to check that it is streaming."
            );
        return here.History;
    }

    /// <summary>Whether this standby cluster needs a new copy, because it has WAL that is not in the other cluster's history.</summary>
    public async Task<bool> NeedsCopyAsync(ClusterView view, bool discardWrites, CancellationToken cancel)
    {
        string member = view.Leader?.Name ?? context.Topology.Patroni.Members[0].Name;
        (Observation<WalPosition> own, Observation<WalPosition> theirs) = await FollowedHistory.AskAsync(context, Other, member, cancel);
        bool compared = own.IsSeen(out WalPosition? here, out string? reason) & theirs.IsSeen(out WalPosition? there, out string? unseen);
        FollowedHistory? history = compared ? new(Other.Cluster, here!, there!) : null;
        if (history?.Follows == true)
            return false;
        if (history is null && !discardWrites)
        {
            context.Report.Warn(
                "history",
                $"could not determine whether {Name} can still replicate from {Other.Cluster}: {reason ?? unseen}"
            );
            return false;
        }
        if (!discardWrites)
            throw DeployException.Failed($"{Name} {history}. Nothing was changed.", FollowedHistory.Remedy(context.Topology));
        if (unseen is not null)
            throw DeployException.PreconditionMissing(
                $"The state of {Other.Cluster} could not be read ({unseen}), so its data may not be available to copy. Nothing was "
                    + "changed.",
                "Check the hosts, port and repository in standbyOf."
            );
        if (history is not null)
            context.Report.Warn("history", $"{Name} {history}");
        return true;
    }

    private async Task<(WalPosition Here, Observation<WalPosition> Theirs)> PositionsAsync(string leader, CancellationToken cancel)
    {
        (Observation<WalPosition> own, Observation<WalPosition> theirs) = await FollowedHistory.AskAsync(context, Other, leader, cancel);
        if (!own.IsSeen(out WalPosition? here, out string? reason))
            throw DeployException.Failed($"The WAL position of {leader} could not be read: {reason}.", "Run 'doctor' to find the cause.");
        return (here, theirs);
    }
}
