using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Runtime.Patroni;

/// <summary>Which member takes the leader's role over, and why another one may not.</summary>
internal static class CandidateChoice
{
    /// <param name="to">The member asked for; null for the best one.</param>
    /// <param name="work">The members whose sessions are known.</param>
    /// <returns>A replica that streams on the leader's timeline, is synchronous where the cluster is, and has received nearly all WAL.
    /// The switchover waits for its replay.</returns>
    /// <exception cref="DeployException">There is none, or the one asked for is not fit, with the reason.</exception>
    public static MemberView ForSwitchover(
        ClusterTopology topology,
        ClusterView view,
        string? to,
        IReadOnlyDictionary<string, MemberWork>? work = null
    )
    {
        if (view.Leader is not { } leader)
            throw DeployException.Failed(
                "There is no leader to switch over from.",
                "If Patroni does not elect a leader automatically, run 'failover --to <member>'."
            );
        if (view.Paused)
            throw DeployException.Failed("Cannot switch over while the cluster is in maintenance mode.", "Run 'resume' first.");
        if (to is null)
        {
            return Best(topology, view, work)
                ?? throw DeployException.Failed(
                    $"No replica can take over from {leader.Name}: {Reasons(topology, view, leader)}.",
                    "Check 'status' and 'doctor'. Wait for a lagging replica to catch up, or rebuild a broken replica with 'reinit'."
                );
        }
        MemberView candidate = Find(topology, view, to);
        if (candidate.Name == leader.Name)
            throw DeployException.BadUsage(
                $"{to} is already the leader.",
                $"Omit --to, or specify another member: {Names(view.Replicas)}."
            );
        return IneligibleBecause(topology, leader, candidate) is { } reason
            ? throw DeployException.Failed(
                $"{to} cannot take over from {leader.Name}: it {reason}.",
                $"Members: {Reasons(topology, view, leader)}."
            )
            : candidate;
    }

    /// <returns>Null if no replica can take over from the view's leader.</returns>
    public static MemberView? Best(ClusterTopology topology, ClusterView view, IReadOnlyDictionary<string, MemberWork>? work) =>
        ByReadiness(view.Replicas.Where(r => IneligibleBecause(topology, view.Leader!, r) is null), work).FirstOrDefault();

    /// <summary>The other replicas for which the candidate's first commits will wait.</summary>
    public static IEnumerable<MemberView> Followers(
        ClusterTopology topology,
        ClusterView view,
        MemberView candidate,
        IReadOnlyDictionary<string, MemberWork> work
    )
    {
        var others = ByReadiness(view.Replicas.Where(r => r != candidate && r.Streams(topology.Postgres.Version)), work);
        // At a promotion, Patroni keeps a quorum. Otherwise, commits wait only in strict mode, and then for any replica.
        if (view.Replicas.Any(static r => r.IsOfQuorum))
            return others.Where(static r => r.IsOfQuorum).Take(topology.Patroni.SynchronousReplicas);
        bool isStrict = topology.Patroni is { SynchronousModeStrict: true, SynchronousMode: not SynchronousMode.Off };
        return isStrict && !view.IsStandby ? others.Take(1) : [];
    }

    /// <summary>The first replica needs the least to catch up: no resumed replay, no canceled query, and little WAL.</summary>
    private static IEnumerable<MemberView> ByReadiness(IEnumerable<MemberView> replicas, IReadOnlyDictionary<string, MemberWork>? work) =>
        replicas
            .OrderBy(r => work?.GetValueOrDefault(r.Name) is { ReplayPaused: true })
            .ThenBy(r => work?.GetValueOrDefault(r.Name)?.Blockers() is [_, ..])
            .ThenBy(static r => r.Lag ?? long.MaxValue)
            .ThenBy(static r => r.Name, StringComparer.Ordinal);

    /// <exception cref="DeployException">Patroni knows no such member.</exception>
    public static MemberView Find(ClusterTopology topology, ClusterView view, string name) =>
        view.Members.FirstOrDefault(m => m.Name == name)
        ?? (
            topology.Patroni.Members.Any(m => m.Name == name)
                ? throw DeployException.Failed(
                    $"{name} is down. Patroni lists only {Names(view.Members)}.",
                    $"Run 'logs {name}' to find the cause."
                )
                : throw DeployException.BadUsage($"There is no member '{name}'.", $"Members: {Names(view.Members)}.")
        );

    /// <returns>Why the member may not become leader now; null where it may.</returns>
    public static string? IneligibleBecause(ClusterTopology topology, MemberView leader, MemberView replica)
    {
        PatroniTopology patroni = topology.Patroni;
        return patroni.Members.FirstOrDefault(m => m.Name == replica.Name) is { NoFailover: true } ? "has noFailover set in the manifest"
            : !replica.Streams(topology.Postgres.Version) ? $"is not streaming (state {replica.State})"
            : replica.Timeline != leader.Timeline ? $"is on timeline {replica.Timeline}, but the leader is on timeline {leader.Timeline}"
            // No commit of the cluster that a standby cluster follows waits for it.
            : patroni.SynchronousMode != SynchronousMode.Off && leader.Role != MemberView.StandbyLeader && !replica.IsSynchronous
                ? "is not synchronous, so acknowledged commits could be lost"
            : replica.ReceiveLag is not { } lag ? "has an unknown replication lag"
            : patroni.MaximumLagOnFailover is ByteSize limit && lag > limit.Bytes
                ? $"lags by {lag} bytes, which exceeds maximumLagOnFailover ({limit})"
            // Nothing would be lost, but writes would stop until the leader has sent it all: no reason to give up a leader that works.
            : lag > topology.HAProxy.ReplicasMaximumLag.Bytes
                ? $"lags by {lag} bytes, which exceeds replicasMaximumLag ({topology.HAProxy.ReplicasMaximumLag})"
            : null;
    }

    private static string Reasons(ClusterTopology topology, ClusterView view, MemberView leader)
    {
        string reasons = string.Join(
            "; ",
            view.Replicas.Select(r => $"{r.Name} {IneligibleBecause(topology, leader, r) ?? "is eligible"}")
        );
        return reasons.Length > 0 ? reasons : "there is no other member";
    }

    private static string Names(IEnumerable<MemberView> members) => string.Join(", ", members.Select(static m => m.Name));
}
