namespace HAPostgres.Images.Tests;

/// <summary>The rendered images/ of a cluster, in a temporary directory.</summary>
internal sealed class RenderedImages : IDisposable
{
    private const string Prefix = "images/";

    public RenderedImages(int version, string source)
    {
        Topology = Example.Compile(
            $$"""
            { "name": "orders", "hosts": ["a", "b", "c"],
              "postgres": { "version": {{version}} }, "images": { "packageSource": "{{source}}" } }
            """
        );
        foreach (
            Artifact file in ArtifactRenderer
                .Render(Topology)
                .Where(static a => a.RelativePath.StartsWith(Prefix, StringComparison.Ordinal))
        )
        {
            string path = Path.Combine(Folder, file.RelativePath[Prefix.Length..]);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, file.Text);
        }
    }

    public ClusterTopology Topology { get; }

    public string Folder { get; } = Directory.CreateTempSubdirectory("hapostgres-").FullName;

    public void Dispose() => Directory.Delete(Folder, recursive: true);
}
