using Xunit;

namespace HAPostgres.Build;

/// <summary>Clones of this repository side by side, as on a build agent: the compiler's server is one for all of them.</summary>
[Trait("Category", "Build")]
public class ClonesTests
{
    private const string Message = "which exceeds ttl";

    [LongFact]
    public void Each_clone_is_built_with_its_own_rules()
    {
        using ThrowAwayFolder folder = new();
        string server = $"-p:SharedCompilationId=hapostgres-{Guid.NewGuid():N}";
        Clone(folder, "first", Message);
        Clone(folder, "second", "which the second clone calls more than ttl");

        Assert.Contains(Message, Build(folder, "first", server), StringComparison.Ordinal);
        Assert.Contains("the second clone calls", Build(folder, "second", server), StringComparison.Ordinal);

        Directory.Delete(folder.PathOf("first"), recursive: true);
        Clone(folder, "third", "which the third clone calls more than ttl");
        Assert.Contains("the third clone calls", Build(folder, "third", server), StringComparison.Ordinal);
    }

    /// <summary>Git's default on Windows. The scripts are packed as they are checked out, and run in Linux containers.</summary>
    [Fact]
    public void A_clone_with_autocrlf_has_no_carriage_returns_in_its_scripts()
    {
        using ThrowAwayFolder folder = new();

        folder.Git("-C", Repository.Root, "-c", "core.autocrlf=true", "checkout-index", "--all", $"--prefix={folder.PathOf("clone")}/");

        string[] scripts = [.. folder.FilesBelow("clone").Where(static f => Path.GetExtension(f) is ".sh" or ".py" or ".sbn")];
        Assert.NotEmpty(scripts);
        Assert.DoesNotContain(scripts, script => folder.Read(script).Contains('\r', StringComparison.Ordinal));
    }

    /// <summary>Returns the output of a build that fails on an error in the manifest.</summary>
    private static string Build(ThrowAwayFolder folder, string clone, string server) =>
        folder.Run("build", $"{clone}/src/Mistake", server, "-p:RunAnalyzers=false").Failed().Output;

    /// <summary>The repository's files as they are now, and a project that uses them as src/Deploy does.</summary>
    private static void Clone(ThrowAwayFolder folder, string clone, string message)
    {
        string[] sources = ["src", "build", "templates", "images", "docs", "*.props", "*.targets", ".editorconfig", "global.json"];
        foreach (
            string file in folder.Git(["-C", Repository.Root, "ls-files", .. sources]).Split('\n', StringSplitOptions.RemoveEmptyEntries)
        )
        {
            string target = folder.PathOf($"{clone}/{file}");
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(Path.Combine(Repository.Root, file), target);
        }
        string rule = $"{clone}/src/HAPostgres.Compiler/Rules/Patroni/LeaseArithmeticRule.cs";
        folder.Write(rule, folder.Read(rule).Replace(Message, message, StringComparison.Ordinal));
        folder.Write(
            $"{clone}/src/Mistake/Mistake.csproj",
            """
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <UseHAPostgres>true</UseHAPostgres>
              </PropertyGroup>
              <ItemGroup>
                <ProjectReference Include="../HAPostgres.Compiler/HAPostgres.Compiler.csproj" />
              </ItemGroup>
            </Project>
            """
        );
        folder.Write(
            $"{clone}/src/Mistake/cluster.hapg.json",
            """{ "name": "orders", "hosts": ["a", "b", "c"], "patroni": { "ttl": "20s", "loopWait": "10s", "retryTimeout": "10s" } }"""
        );
    }
}
