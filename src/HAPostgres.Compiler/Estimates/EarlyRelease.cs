namespace HAPostgres;

/// <summary>Whether the replicas may release the lock of a silent leader before it expires.</summary>
/// <remarks>The election also checks what can change without a deployment, such as whether the cluster is a standby.</remarks>
internal static class EarlyRelease
{
    public static Duration DefaultTimeout(Duration ttl) => new(ttl.Milliseconds / 10);

    /// <returns>Null if the manifest does not permit the early release.</returns>
    public static Duration? Timeout(ClusterTopology topology) => Obstacle(topology) is null ? topology.Patroni.LeaderSilenceTimeout : null;

    /// <returns>Why the manifest does not permit the early release, as a clause that follows "because". Null if it does.</returns>
    public static string? Obstacle(ClusterTopology topology) =>
        topology.Patroni switch
        {
            { CanFailOver: false } => "no other member can be promoted",
            { SynchronousMode: SynchronousMode.Off } => "synchronousMode is off",
            _ when topology.Postgres.CommitsLocally => "synchronous_commit does not wait for a replica",
            _ when topology.Postgres.FindParameter("synchronous_commit")?.Value.ToLowerInvariant() is "remote_write" =>
                "synchronous_commit does not wait for a replica to flush the commit",
            var patroni when patroni.Members.FirstOrDefault(static m => m.MayBeSynchronous && !m.MayLead) is { } member =>
                $"member {member.Name} can be synchronous but cannot be promoted",
            { LeaderSilenceTimeout: null } => "leaderSilenceTimeout is 0s",
            _ => null,
        };
}
