using HAPostgres.Artifacts;

namespace HAPostgres.Pages;

/// <summary>The diagram that the build renders for the manifest in the README.</summary>
internal static class TopologyPicture
{
    private const string Manifest = """{ "name": "orders", "hosts": ["a", "b", "c"], "backup": { "repositories": [{ "host": "c" }] } }""";

    public static string Write()
    {
        ClusterTopology topology = ManifestCompiler.Compile(new ManifestFile("cluster.hapg.json", Manifest)).Topology!;
        return ArtifactRenderer.Render(topology).Single(static a => a.RelativePath == "topology.svg").Text;
    }
}
