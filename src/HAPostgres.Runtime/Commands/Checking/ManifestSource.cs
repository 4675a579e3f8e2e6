namespace HAPostgres.Runtime.Commands.Checking;

/// <summary>A manifest on disk, with its environment's overlay.</summary>
internal sealed record ManifestSource(ManifestFile Manifest, ManifestFile? Overlay)
{
    private const string DefaultName = "cluster.hapg.json";

    /// <summary>Beside a program whose manifests are not above it: their paths from there, as the build knew them.</summary>
    internal const string ListName = "HAPostgres.manifests.txt";

    /// <param name="paths">
    /// As the command line names them. Without any: of the nearest folder with manifests (*.hapg.json), here, above, or above the program,
    /// the only one, or cluster.hapg.json, or the one of the cluster.
    /// </param>
    /// <param name="cluster">The name of the cluster that the program was compiled for; null where it is for any.</param>
    /// <param name="environment">As the build's HAPostgresEnvironment; empty for none.</param>
    /// <exception cref="DeployException">A file cannot be read.</exception>
    public static IReadOnlyList<ManifestSource> Find(IReadOnlyList<string> paths, string environment, string? cluster) =>
        [
            .. (paths.Count > 0 ? paths : [Nearest(cluster, Directory.GetCurrentDirectory(), AppContext.BaseDirectory)]).Select(path =>
                Read(Directory.Exists(path) ? In(new DirectoryInfo(path), cluster) ?? throw Missing(path) : path, environment)
            ),
        ];

    /// <param name="starts">Each with all folders above it.</param>
    internal static string Nearest(string? cluster, params string[] starts)
    {
        foreach (string start in starts)
        {
            for (DirectoryInfo? at = new(start); at is not null; at = at.Parent)
            {
                if (In(at, cluster) is { } found)
                    return found;
                if (Listed(at, cluster) is { } known)
                    return known;
            }
        }
        throw Missing($"{string.Join(" or ", starts)}, or in any parent directory");
    }

    // An overlay ends in .hapg.<environment>.json.
    private static string? In(DirectoryInfo folder, string? cluster) =>
        Of(folder.EnumerateFiles("*.hapg.json").Select(static f => f.FullName), cluster);

    private static string? Listed(DirectoryInfo folder, string? cluster)
    {
        string list = Path.Combine(folder.FullName, ListName);
        return File.Exists(list)
            ? Of(File.ReadLines(list).Select(line => Path.GetFullPath(Path.Combine(folder.FullName, line))).Where(File.Exists), cluster)
            : null;
    }

    private static string? Of(IEnumerable<string> manifests, string? cluster)
    {
        string[] there = [.. manifests.Order(StringComparer.Ordinal)];
        return there.Length == 0 ? null : Path.GetRelativePath(Directory.GetCurrentDirectory(), Choose(there, cluster));
    }

    private static DeployException Missing(string places) =>
        new(ExitCode.BadUsage, $"No manifest (*.hapg.json) in {places}.", "Specify the manifest with --manifest FILE.");

    private static string Choose(string[] manifests, string? cluster)
    {
        if (manifests is [var only])
            return only;
        if (manifests.FirstOrDefault(static m => Path.GetFileName(m) == DefaultName) is { } usual)
            return usual;
        string[] named = cluster is null ? [] : [.. manifests.Where(m => ManifestCompiler.Compile(ReadFile(m)).Topology?.Name == cluster)];
        string own = cluster is null ? "" : $" ({named.Length} for cluster {cluster})";
        return named is [var one]
            ? one
            : throw DeployException.BadUsage(
                $"{Path.GetDirectoryName(manifests[0])} has {manifests.Length} manifests{own}: "
                    + $"{string.Join(", ", manifests.Select(Path.GetFileName))}.",
                "Specify the manifest with --manifest FILE."
            );
    }

    private static ManifestSource Read(string path, string environment)
    {
        ManifestFile manifest = ReadFile(path);
        return new ManifestSource(
            manifest,
            environment.Length == 0 ? null : ReadFile(Path.ChangeExtension(path, $".{environment}{Path.GetExtension(path)}"))
        );
    }

    private static ManifestFile ReadFile(string path)
    {
        try
        {
            return ManifestFile.Read(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw DeployException.BadUsage(
                $"The manifest '{path}' cannot be read: {e.Message}",
                "Check the path and the file's permissions."
            );
        }
    }
}
