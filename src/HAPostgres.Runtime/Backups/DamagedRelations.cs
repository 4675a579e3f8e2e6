using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Backups;

/// <summary>Names the tables and indexes to which damaged files belong. Only a member's database knows them.</summary>
internal static class DamagedRelations
{
    /// <returns>The same files; those that no member could name as they are.</returns>
    public static async Task<IReadOnlyList<DamagedFile>> NameAsync(
        CommandContext context,
        IReadOnlyList<DamagedFile> files,
        CancellationToken cancel
    )
    {
        Request request = new(files.DistinctBy(static f => f.File).ToDictionary(static f => f.File, static f => f.Database));
        var read = await Observation.OfAsync(async () => (await InternalJob.AsSuperuser(context).RunAsync(request, cancel)).Value, cancel);
        return read.IsSeen(out var names, out _) ? [.. files.Select(f => f with { Relation = names.GetValueOrDefault(f.File) })] : files;
    }

    [AgentJob("damaged-relations", "postgres.contents.relations", Reads = true)]
    internal sealed record Request(Dictionary<string, string> Files) : IAgentRequest<Dictionary<string, string>>;
}
