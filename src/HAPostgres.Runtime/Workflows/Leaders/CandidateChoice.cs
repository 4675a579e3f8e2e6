using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Runtime.Workflows.Leaders;

/// <summary>Selects the replica that becomes the leader in a switchover.</summary>
internal static class CandidateChoice
{
    private const string Delay = "recovery_min_apply_delay";

    /// <param name="to">The requested member; null for the best one.</param>
    /// <param name="work">The members whose sessions are known.</param>
    /// <exception cref="DeployException">No replica is eligible, or the requested one is not.</exception>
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
            return Eligible(topology, view, work).FirstOrDefault()
                ?? throw DeployException.Failed(
                    $"No replica can take over from {leader.Name}: {Reasons(topology, view)}.",
                    "Check 'status' and 'doctor'. Wait for a lagging replica to catch up, or rebuild a broken replica with 'reinit'."
                );
        }
        MemberView candidate = Find(topology, view, to);
        if (candidate.Name == leader.Name)
            throw DeployException.BadUsage(
                $"{to} is already the leader.",
                $"Omit --to, or specify another member: {Names(view.Replicas)}."
            );
        return IneligibleBecause(topology, view, candidate) is { } reason
            ? throw DeployException.Failed($"{to} cannot take over from {leader.Name}: {reason}.", $"Members: {Reasons(topology, view)}.")
            : candidate;
    }

    /// <summary>The replicas that can take over from the view's leader, the best one first.</summary>
    public static IEnumerable<MemberView> Eligible(
        ClusterTopology topology,
        ClusterView view,
        IReadOnlyDictionary<string, MemberWork>? work
    ) => ByReadiness(view.Replicas.Where(r => IneligibleBecause(topology, view, r) is null), work);

    /// <summary>The other replicas for which the candidate's first commits will wait.</summary>
    public static IEnumerable<MemberView> Followers(
        ClusterTopology topology,
        ClusterView view,
        MemberView candidate,
        IReadOnlyDictionary<string, MemberWork> work
    )
    {
        var others = ByReadiness(view.Replicas.Where(r => r != candidate && Gate.Serving(r.Name).IsOpen(topology, view)), work);
        return others
            .Where(r => topology.Patroni.Members.Any(m => m.Name == r.Name && m is { MayBeSynchronous: true, MayLead: true }))
            .Take(view.IsStandby ? 0 : topology.Patroni.SynchronousReplicas);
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

    /// <returns>Why the replica may not become the leader; null if it may.</returns>
    private static string? IneligibleBecause(ClusterTopology topology, ClusterView view, MemberView replica)
    {
        if (topology.Patroni.Members.FirstOrDefault(m => m.Name == replica.Name) is { NoFailover: true })
            return "noFailover is set in the manifest";
        if (topology.Postgres.Time(Delay) is { Milliseconds: > 0 } && replica.Lag > topology.HAProxy.ReplicasMaximumLag.Bytes)
            return $"writes would pause while it replays the {replica.Lag} bytes that {Delay} holds back, so deploy the value 0 first";
        // No commit waits for the replicas of a standby cluster.
        bool lacksCommits = topology.Patroni.SynchronousMode != SynchronousMode.Off && !view.IsStandby && !replica.IsSynchronous;
        return Gate.Candidate(replica.Name).Obstacle(topology, view)?.What
            ?? (lacksCommits ? "it is not synchronous, so acknowledged commits could be lost" : null);
    }

    private static string Reasons(ClusterTopology topology, ClusterView view)
    {
        string reasons = string.Join("; ", view.Replicas.Select(r => $"{r.Name}: {IneligibleBecause(topology, view, r) ?? "eligible"}"));
        return reasons.Length > 0 ? reasons : "there is no other member";
    }

    private static string Names(IEnumerable<MemberView> members) => string.Join(", ", members.Select(static m => m.Name));
}
