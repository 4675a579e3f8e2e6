namespace HAPostgres.Qualification;

/// <summary>One event in a cluster's life. Its class name is its name on the command line. Add it to <see cref="ScenarioList"/>.</summary>
internal abstract class Scenario
{
    public string Name => GetType().Name;

    /// <summary>The cluster that this scenario needs. If null, it uses the cluster that the previous scenario left.</summary>
    public virtual Origin? Needs => null;

    /// <summary>The clients of the workload that this scenario may interrupt. Any other interruption fails it.</summary>
    public abstract Clients MayInterrupt { get; }

    /// <summary>The cluster is healthy at the start, and must be healthy on return: the common checks do not wait for it.</summary>
    public abstract Task Run(LiveCluster cluster);
}

/// <param name="Commit">The release that deployed the cluster, or null for the checkout.</param>
/// <param name="Version">PostgreSQL's major version.</param>
internal sealed record Origin(string? Commit = null, int Version = 17);
