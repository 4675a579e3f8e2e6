using System.Text.Json.Nodes;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Etcd;

/// <summary>What etcd knows about the cluster. hapg_agent/election decides which member may lead.</summary>
/// <param name="Lost">Whether etcd has no record of a leader, or one that the waiting members cannot rely on.</param>
/// <param name="Configuration">Patroni's dynamic configuration; empty if there is none.</param>
/// <param name="Waiting">The members that have reported their data and have not started Patroni.</param>
/// <param name="Eligible">The examined members that have usable data and may lead.</param>
/// <param name="Candidate">The eligible member with the newest data.</param>
/// <param name="Obstacles">Why other members may have newer data, by their names.</param>
/// <param name="Diverged">Why members stay stopped with commits that the leader lacks, by their names.</param>
internal sealed record ClusterRecord(
    bool Lost,
    string Configuration,
    string[] Waiting,
    string[] Eligible,
    string? Candidate,
    Dictionary<string, string> Obstacles,
    Dictionary<string, string> Diverged
)
{
    /// <summary>The entry of the dynamic configuration that lets a leader without replicas commit. The leader removes it.</summary>
    public const string Unreplicated = "hapostgres_unreplicated";

    public const string Missing = "etcd has lost the cluster's state or may have an outdated copy";
    public const string BringBack = "Bring back each of these members with its data. If noFailover excludes it, change the manifest.";
    public const string AcceptLoss = "To continue without that data, run 'failover', which can lose commits and asks for a member's name.";

    /// <summary>Null if replication is asynchronous.</summary>
    public Voters? Voters { get; init; }

    /// <summary>The members that are obstacles only because their data is unknown.</summary>
    public string[] Unexamined { get; init; } = [];

    /// <summary>The members that need no comparison with the leader, so that Patroni may rewind them.</summary>
    public string[] Verified { get; init; } = [];

    public string Reason => $"{Missing}, and no member may lead yet: {Risks}";

    public string Risks => string.Join("; ", Obstacles.Select(static o => $"{o.Key} {o.Value}"));

    public static async Task<ClusterRecord> ReadAsync(CommandContext context, CancellationToken cancel)
    {
        EtcdAdministration etcd = new(context);
        return (await new InternalJob(context).RunAsync(new Request(etcd.Members, etcd.Prefix), cancel, static _ => true)).Value;
    }

    public JsonObject? ParseConfiguration() => Configuration.Length == 0 ? null : JsonNode.Parse(Configuration) as JsonObject;

    public ClusterRecord Without(IEnumerable<string> members) =>
        this with
        {
            Obstacles = Obstacles.ExceptBy(members, static o => o.Key).ToDictionary(),
        };

    [AgentJob("record", "patroni.election.read", Reads = true)]
    internal sealed record Request(string[] Members, string Prefix) : IAgentRequest<ClusterRecord>;
}
