using HAPostgres.Runtime.Output;

namespace HAPostgres.Testing;

/// <summary>Options for <see cref="DevCluster.StartAsync"/>.</summary>
public sealed record DevClusterOptions
{
    /// <summary>Whether a single-node swarm may be initialized if the Docker Engine is not in a swarm.</summary>
    public bool InitializeSwarm { get; init; }

    /// <summary>Receives the progress of all operations, on any thread.</summary>
    public IProgress<ProgressLine>? Progress { get; init; }
}
