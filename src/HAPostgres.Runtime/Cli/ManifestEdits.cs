namespace HAPostgres.Runtime.Cli;

/// <summary>Manifests that say something else than the files that were rendered from them.</summary>
internal static class ManifestEdits
{
    /// <param name="artifacts">The cluster's folder, by default below "artifacts" beside its manifest.</param>
    /// <returns>The manifest; null where the files are of it, with or without an overlay, or where none of this cluster lies
    /// there.</returns>
    public static string? Find(string artifacts, ClusterTopology rendered)
    {
        string? folder = Path.GetDirectoryName(Path.GetDirectoryName(artifacts));
        string digest = TopologyDigest.Of(rendered);
        string? edited = null;
        string[] manifests = Directory.Exists(folder) ? Directory.GetFiles(folder, "*.hapg.json") : [];
        foreach (string file in manifests.Order(StringComparer.Ordinal))
        {
            ManifestFile manifest = ManifestFile.Read(file);
            ManifestFile?[] overlays =
            [
                null,
                .. Directory.GetFiles(folder!, $"{Path.GetFileNameWithoutExtension(file)}.*.json").Select(ManifestFile.Read),
            ];
            ClusterTopology[] topologies =
            [
                .. overlays
                    .Select(overlay => ManifestCompiler.Compile(manifest, overlay).Topology)
                    .OfType<ClusterTopology>()
                    .Where(t => t.Name == rendered.Name),
            ];
            if (topologies.Any(t => TopologyDigest.Of(t) == digest))
                return null;
            if (topologies.Length > 0)
                edited ??= file;
        }
        return edited;
    }
}
