namespace HAPostgres.Runtime.Cluster;

/// <summary>What the command line said, for every command.</summary>
internal sealed record RunOptions : ClusterOptions
{
    public RunOptions() { }

    public RunOptions(ClusterOptions options)
        : base(options) => Timeout = ScaledLimit.Saturate(options.Timeout);

    public bool Yes { get; init; }

    /// <summary>The values of <c>--confirm</c>.</summary>
    public IReadOnlyList<string> Confirmed { get; init; } = [];

    public bool DryRun { get; init; }

    public bool Json { get; init; }

    public bool Verbose { get; init; }

    /// <returns>The name if the command line confirms it; otherwise null.</returns>
    public string? Given(string name) => Confirmed.FirstOrDefault(c => c.Trim() == name);

    public ScaledLimit.Scale ScaleFor(ClusterTopology topology) => new(topology, Timeout, new ClusterOptions().Timeout);
}
