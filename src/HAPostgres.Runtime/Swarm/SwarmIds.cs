namespace HAPostgres.Runtime.Swarm;

/// <summary>The swarm's ids of what services refer to, by name.</summary>
internal sealed record SwarmIds(
    IReadOnlyDictionary<string, string> Networks,
    IReadOnlyDictionary<string, string> Configs,
    IReadOnlyDictionary<string, string> Secrets
)
{
    /// <summary>The swarm's own; empty where nothing is to know it.</summary>
    public string Swarm { get; init; } = "";
}
