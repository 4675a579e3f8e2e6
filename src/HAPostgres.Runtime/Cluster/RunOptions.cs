namespace HAPostgres.Runtime.Cluster;

/// <summary>What the command line said, for every command.</summary>
internal sealed record RunOptions : ClusterOptions
{
    public RunOptions() { }

    public RunOptions(ClusterOptions options)
        : base(options) => Timeout = ScaledLimit.Saturate(options.Timeout);

    public bool Yes { get; init; }

    public bool DryRun { get; init; }

    public bool Json { get; init; }

    public bool Verbose { get; init; }

    public ScaledLimit.Scale ScaleFor(ClusterTopology topology) => new(topology, Timeout, new ClusterOptions().Timeout);
}
