namespace HAPostgres.Parameters;

/// <summary>The server module in the Patroni image that keeps a cancelled commit waiting for its synchronous replicas.</summary>
internal static class CommitModule
{
    public const string Library = "hapostgres_commit";

    /// <summary>The parameter that loads it. Unlike shared_preload_libraries, extensions and manifests have no other use for it.</summary>
    public const string Parameter = "local_preload_libraries";

    public const string Risk =
        "a commit that a driver cancels is reported as successful before it is replicated, and a failover can lose it";

    public static bool IsNeeded(ClusterTopology topology) =>
        topology.Patroni is { SynchronousReplicas: > 0, AllowCommitCancellation: false };

    /// <param name="libraries">The value of <see cref="Parameter"/>.</param>
    public static bool IsIn(string libraries, int version) =>
        (IdentifierList.Split(libraries, version) ?? []).Any(static l => PreloadedLibraries.Name(l) == Library);
}
