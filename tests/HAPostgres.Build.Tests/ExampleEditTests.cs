using Xunit;

namespace HAPostgres.Build;

[Trait("Category", "Build")]
public sealed class ExampleEditTests
{
    [LongFact]
    public void An_edit_of_the_example_manifest_compiles_only_the_deployment_project()
    {
        using ThrowAwayFolder folder = new();
        folder.Environment["RunAnalyzers"] = "false";
        folder.Git("clone", "--quiet", Repository.Root, "clone");
        folder.Run("build", "clone/src/Deploy").Succeeded();
        string manifest = folder.Read("clone/cluster.hapg.json");
        folder.Write("clone/cluster.hapg.json", manifest.Replace("\"session\"", "\"transaction\"", StringComparison.Ordinal));

        folder.Run("build", "clone/src/Deploy").Succeeded();

        DateTime edited = File.GetLastWriteTimeUtc(folder.PathOf("clone/cluster.hapg.json"));
        Assert.Equal(
            ["Deploy.dll"],
            folder
                .FilesBelow("clone/src")
                .Where(static f => f.Contains("/obj/", StringComparison.Ordinal) && f.EndsWith(".dll", StringComparison.Ordinal))
                .Where(f => File.GetLastWriteTimeUtc(folder.PathOf(f)) > edited)
                .Select(Path.GetFileName)
                .Distinct()
        );
    }
}
