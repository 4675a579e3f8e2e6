using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Runtime.Planning;

/// <summary>Where a standby cluster is in the history of the cluster that it follows.</summary>
/// <param name="Cluster">The other cluster's name.</param>
/// <param name="Own">Of this cluster's leader.</param>
/// <param name="Other">Of the other one's leader, or of its archive where only that is known.</param>
internal sealed record FollowedHistory(string Cluster, WalPosition Own, WalPosition Other)
{
    /// <summary>Whether it can go on following: all that it has is part of the other's history.</summary>
    public bool Follows => !Own.HasLeft(Other);

    /// <summary>What was compared, as the predicate of a sentence about this cluster.</summary>
    public override string ToString() =>
        Follows ? $"is on timeline {Own.History.Timeline}, and {Cluster} is on timeline {Other.History.Timeline}"
        : Own.System != Other.System ? $"has a different system identifier than {Cluster}"
        : $"is at {TimelineHistory.Position(Own.Bytes)} on timeline {Own.History.Timeline}, but timeline "
            + $"{Other.History.Timeline} of {Cluster} forked at {TimelineHistory.Position(Own.History.SharedWith(Other.History))}. "
            + $"Either {Cluster} was restored to an earlier point, or it lost recent writes in a failover";

    /// <param name="topology">Of the cluster that cannot follow any more.</param>
    public static string Remedy(ClusterTopology topology)
    {
        string copy = $"To copy the data from {topology.StandbyOf!.Cluster} again, run 'demote --discard-writes' for {topology.Name}.";
        return topology.StandbyOf.Hosts.Count > 0
            ? $"If the members can be rewound, Patroni rewinds them within a minute. Otherwise, they need a new copy. {copy}"
            : copy;
    }

    /// <param name="members">This cluster's own view.</param>
    /// <returns>Not asked where this cluster follows none.</returns>
    public static async Task<Observation<FollowedHistory>> LookAsync(
        CommandContext context,
        Observation<ClusterView> members,
        CancellationToken cancel
    )
    {
        if (context.Topology.StandbyOf is not { } other)
            return Observation.NotYet<FollowedHistory>();
        if (!members.IsSeen(out ClusterView? view, out string? away))
            return Observation.NotSeen<FollowedHistory>(away);
        if (!view.IsStandby)
            return Observation.NotYet<FollowedHistory>();
        (Observation<WalPosition> own, Observation<WalPosition> theirs) = await AskAsync(context, other, view.Leader!.Name, cancel);
        return !own.IsSeen(out WalPosition? here, out string? reason)
                ? Observation.NotSeen<FollowedHistory>($"{view.Leader.Name}: {reason}")
            : !theirs.IsSeen(out WalPosition? there, out string? unseen)
                ? Observation.NotSeen<FollowedHistory>($"{other.Cluster} could not be read: {unseen}")
            : Observation.Seen(new FollowedHistory(other.Cluster, here, there));
    }

    /// <summary>Asks a member of this cluster and the other cluster: its leader, or its archive where only that is known.</summary>
    public static async Task<(Observation<WalPosition> Own, Observation<WalPosition> Other)> AskAsync(
        CommandContext context,
        StandbyTopology other,
        string member,
        CancellationToken cancel
    )
    {
        (Observation<WalPosition> own, Observation<WalPosition> theirs) = await WalPosition.AskAsync(context, other, member, cancel);
        return other is { Hosts.Count: 0, Repository: { } upstream }
            ? (own, await Observation.OfAsync(() => UpstreamArchive.ReadAsync(context, upstream, cancel), cancel))
            : (own, theirs);
    }
}
