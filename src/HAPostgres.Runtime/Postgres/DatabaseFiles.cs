using System.Security.Cryptography;
using HAPostgres.Objects;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Postgres;

/// <summary>SQL files of databases, each of which runs once. The database knows which did, and with what content.</summary>
internal static class DatabaseFiles
{
    private const string Prefix = "file ";

    public static bool IsFile(ItemKey key) => key.What.StartsWith(Prefix, StringComparison.Ordinal);

    public static string NameOf(ItemKey key) => key.What[Prefix.Length..];

    public static string SumOf(byte[] content) => Convert.ToHexStringLower(SHA256.HashData(content));

    /// <summary>Of the rendered files, by their paths from the manifest.</summary>
    public static IReadOnlyDictionary<string, string> Sums(CommandContext context) =>
        All(context.Topology)
            .Select(static f => f.File)
            .Distinct()
            // An earlier topology, to which a rollback returns, may name others.
            .Where(f => File.Exists(context.Artifacts.File(SqlFiles.ArtifactOf(f))))
            .ToDictionary(static f => f, f => SumOf(context.Artifacts.ReadSqlFile(f)));

    /// <summary>Those that did not run yet, in the order of the manifest.</summary>
    public static IEnumerable<ObjectStep> Due(ClusterTopology wanted, IReadOnlyDictionary<ItemKey, string> found) =>
        All(wanted).Where(f => !found.ContainsKey(f.Key)).Select(static f => new ObjectStep(f.Key, null, null, f.Key.Name, ""));

    /// <summary>Those that have changed since they ran.</summary>
    /// <param name="sums">Of the rendered files.</param>
    public static IEnumerable<string> Changed(
        ClusterTopology wanted,
        IReadOnlyDictionary<ItemKey, string> found,
        IReadOnlyDictionary<string, string> sums
    ) =>
        All(wanted)
            .Where(f => found.TryGetValue(f.Key, out string? ran) && sums.TryGetValue(f.File, out string? sum) && ran != sum)
            .Select(static f =>
                $"{f.File} has changed since it ran in database {f.Key.Name} and will not run again. Put the new statements in a new "
                + "file."
            );

    private static IEnumerable<(ItemKey Key, string File)> All(ClusterTopology wanted) =>
        wanted.Postgres.Databases.SelectMany(static d =>
            d.SqlFiles.Select(f => (new ItemKey(ItemKey.Database, d.Name, $"{Prefix}{f}"), f))
        );
}
