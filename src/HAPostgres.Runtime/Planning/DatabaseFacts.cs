using HAPostgres.Parameters;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Planning;

/// <summary>The leader's state, as read by postgres/facts.py.</summary>
/// <param name="CollationMismatches">Databases that were created with another version of the collation library.</param>
internal sealed record DatabaseFacts(IReadOnlyList<string> CollationMismatches, ArchiveQueue Archive, string SystemId)
{
    /// <summary>The configured value of local_preload_libraries.</summary>
    public string Libraries { get; init; } = CommitModule.Library;

    public IReadOnlyList<OldDatabase> OldDatabases { get; init; } = [];

    public IReadOnlyList<HorizonHolder> Holders { get; init; } = [];

    /// <exception cref="DeployException">No leader could be read.</exception>
    public static async Task<DatabaseFacts> ReadAsync(CommandContext context, ClusterView? view, CancellationToken cancel)
    {
        Request request = new(view?.Leader?.Name ?? throw DeployException.Failed("the leader is unknown"));
        return (await InternalJob.AsSuperuser(context).RunAsync(request, cancel, static _ => true)).Value;
    }

    [AgentJob("database", "postgres.facts.read", Reads = true)]
    internal sealed record Request(string Leader) : IAgentRequest<DatabaseFacts>;
}

/// <param name="Files">WAL files that are full and not archived yet.</param>
/// <param name="Oldest">For how long the first of them has waited.</param>
internal sealed record ArchiveQueue(int Files, TimeSpan Oldest);

/// <param name="Counter">"transaction ID" or "multixact ID".</param>
internal sealed record OldDatabase(string Name, string Counter, long Age);

/// <summary>A session, slot or prepared transaction that keeps vacuum from freezing rows.</summary>
/// <param name="Sql">Ends it, if it runs in <paramref name="Database"/>.</param>
internal sealed record HorizonHolder(string Name, long Age, string? Slot, string Database, string Sql);
