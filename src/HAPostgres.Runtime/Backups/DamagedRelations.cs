using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;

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
        string list = string.Join('\n', files.Select(static f => $"{f.File}|{f.Database}"));
        Observation<SwarmJobResult> job = await Observation.OfAsync(
            () => InternalJob.AsSuperuserAsync(context, "damaged-relations", "damaged-relations.sh", [new("HAPG_FILES", list)], [], cancel),
            cancel
        );
        return job.IsSeen(out SwarmJobResult? result, out _) ? Named(files, result.Lines) : files;
    }

    /// <param name="lines">A file and what it belongs to, with "|" between them.</param>
    internal static IReadOnlyList<DamagedFile> Named(IReadOnlyList<DamagedFile> files, IEnumerable<string> lines)
    {
        Dictionary<string, string> names = lines
            .Select(static l => l.Split('|', 2))
            .Where(static l => l is [_, { Length: > 0 }])
            .ToDictionary(static l => l[0], static l => l[1]);
        return [.. files.Select(f => f with { Relation = names.GetValueOrDefault(f.File) })];
    }
}
