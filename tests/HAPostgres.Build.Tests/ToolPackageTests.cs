using System.Reflection.PortableExecutable;
using Xunit;

namespace HAPostgres.Build;

/// <summary>The tool hapg, as somebody without a project installs it.</summary>
[Trait("Category", "Build")]
public class ToolPackageTests
{
    [LongFact]
    public void The_installed_tool_is_precompiled_and_includes_a_portable_build()
    {
        using ThrowAwayFolder folder = new();
        string project = Path.Combine(Repository.Root, "src", "HAPostgres.Cli");
        folder.Run("pack", project, "-p:RunAnalyzers=false", "-o", folder.PathOf("feed")).Succeeded();
        string fallback = Assert.Single(Directory.GetFiles(folder.PathOf("feed"), "HAPostgres.Cli.any.*.nupkg"));
        string version = Path.GetFileNameWithoutExtension(fallback).Split(".any.")[1];
        PackageContents.AreComplete(folder);
        folder.Environment["NUGET_PACKAGES"] = folder.PathOf("packages");
        folder
            .Run(
                "tool",
                "install",
                "HAPostgres.Cli",
                "--version",
                version,
                "--tool-path",
                folder.PathOf("tools"),
                "--add-source",
                folder.PathOf("feed")
            )
            .Succeeded();
        string portable = Assert.Single(Directory.GetDirectories(folder.PathOf("tools"), "portable", SearchOption.AllDirectories));
        string program = Path.GetFullPath($"{portable}/../hapg.dll");
        Assert.All(Directory.GetFiles($"{portable}/..", "HAPostgres.*.dll").Append(program), static f => Assert.True(IsReadyToRun(f)));
        Assert.DoesNotContain(Directory.GetFiles(portable, "*.dll"), IsReadyToRun);
        folder.Write("orders/cluster.hapg.json", ThrowAwayFolder.Orders);

        folder.Run(program, "build", "--manifest", folder.PathOf("orders/cluster.hapg.json")).Succeeded();

        Assert.True(folder.Has("orders/artifacts/orders/docker-compose.infra.yml"));
        Outcome status = folder.Run(
            $"{portable}/hapg.dll",
            "status",
            "--artifacts",
            folder.PathOf("orders/artifacts/orders"),
            "--host",
            "unix:///nonexistent/docker.sock"
        );
        Assert.True(status.ExitCode == 4, status.Output);
    }

    private static bool IsReadyToRun(string assembly)
    {
        using PEReader reader = new(File.OpenRead(assembly));
        return reader.PEHeaders.CorHeader!.ManagedNativeHeaderDirectory.Size > 0;
    }
}
