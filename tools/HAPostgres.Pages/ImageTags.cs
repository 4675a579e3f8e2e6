using HAPostgres.Resolving;

namespace HAPostgres.Pages;

/// <summary>The default tags, for runs of images/build.sh in this repository.</summary>
internal static class ImageTags
{
    public static string Write() =>
        OwnImages.TagList(ManifestCompiler.Compile(new("cluster.hapg.json", """{ "name": "a", "hosts": ["a"] }"""), null).Topology!);
}
