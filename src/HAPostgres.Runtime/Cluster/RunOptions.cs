using HAPostgres.Estimates;

namespace HAPostgres.Runtime.Cluster;

/// <summary>What the command line said, for every command.</summary>
internal sealed record RunOptions : ClusterOptions
{
    public RunOptions() { }

    public RunOptions(ClusterOptions options)
        : base(options) { }

    public bool Yes { get; init; }

    public bool DryRun { get; init; }

    public bool Json { get; init; }

    public bool Verbose { get; init; }

    /// <summary>The factor for the limits of Docker's work, which a longer <c>--timeout</c> also raises.</summary>
    public int ScaleFor(ClusterTopology topology) => Math.Max(TimeScale.Of(topology), TimeScale.Of(Timeout, new ClusterOptions().Timeout));
}
