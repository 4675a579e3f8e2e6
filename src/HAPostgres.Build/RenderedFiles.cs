using HAPostgres.Artifacts;
using HAPostgres.Artifacts.Writing;

namespace HAPostgres.Build;

/// <summary>What a project has rendered, remembered from build to build so that nothing stale stays behind.</summary>
/// <param name="listFile">Lines "root|cluster/file": the part behind the bar is the file's place in the program's output, too.</param>
internal sealed class RenderedFiles(string listFile)
{
    public const char Bar = '|';

    private readonly FolderClaims _claims = new(listFile);

    /// <returns>What changed, one line each.</returns>
    public IReadOnlyList<string> Write(IReadOnlyList<RenderedCluster> clusters)
    {
        List<string> changes = [];
        foreach (string directory in Remembered().Except(clusters.Select(static c => c.Directory), StringComparer.Ordinal))
            Forget(directory, changes);
        foreach (RenderedCluster cluster in clusters)
        {
            changes.AddRange(Write(cluster.Directory, cluster.Artifacts));
            _claims.Add(cluster.Directory);
        }

        // The list comes last: it is what tells MSBuild that everything else is done.
        Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(listFile))!);
        File.WriteAllLines(
            listFile,
            clusters.SelectMany(static cluster =>
                cluster
                    .Artifacts.Select(static a => a.RelativePath)
                    .Append(ArtifactWriter.ListFile)
                    .Select(file => $"{cluster.Root}{Bar}{cluster.Name}/{file}")
            )
        );
        return changes;
    }

    private static IEnumerable<string> Write(string directory, IReadOnlyList<Artifact> artifacts)
    {
        WriteResult result = ArtifactWriter.Write(directory, artifacts);
        return
        [
            .. result.Written.Select(file => $"wrote {Path.Combine(directory, file)}"),
            .. result.Deleted.Select(file => $"deleted {Path.Combine(directory, file)}"),
        ];
    }

    /// <summary>
    /// The cluster is gone from the project, or has another name. Secrets and the operator's own files stay, and so does a folder that is
    /// another project's, or that of the tree from which this one was copied.
    /// </summary>
    private void Forget(string directory, List<string> changes)
    {
        if (!Directory.Exists(directory) || !_claims.RemoveLast(directory))
            return;
        changes.AddRange(Write(directory, []));
        File.Delete(Path.Combine(directory, ArtifactWriter.ListFile));
        foreach (string folder in new[] { directory, Path.GetDirectoryName(directory)! })
        {
            if (!Directory.EnumerateFileSystemEntries(folder).Any())
                Directory.Delete(folder);
        }
    }

    private IEnumerable<string> Remembered() =>
        File.Exists(listFile)
            ? File.ReadAllLines(listFile)
                .Select(static line => line.Split(Bar))
                .Where(static parts => parts.Length == 2)
                .Select(static parts => Path.Combine(parts[0], parts[1].Split('/')[0]))
                .Distinct()
            : [];
}
