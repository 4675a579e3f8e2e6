using Xunit;

namespace HAPostgres.Build;

/// <summary>Every package for projects, packed once.</summary>
[CollectionDefinition]
public sealed class PackedProjects : ICollectionFixture<PackedProjects>, IDisposable
{
    public PackedProjects()
    {
        Version = Folder.Pack(
            "HAPostgres.Topology",
            "HAPostgres.Runtime",
            "HAPostgres.Build",
            "HAPostgres.Client",
            "HAPostgres.Client.EntityFrameworkCore",
            "HAPostgres.Testing",
            "HAPostgres.Templates"
        );
        Folder.UseOwnPackages();
        Folder
            .Run("new", "install", $"feed/HAPostgres.Templates.{Version}.nupkg", "--debug:custom-hive", Folder.PathOf("hive"))
            .Succeeded();
    }

    internal ThrowAwayFolder Folder { get; } = new();

    public string Version { get; }

    /// <summary>Runs <c>dotnet new</c> with the packed templates.</summary>
    public void New(params string[] arguments) =>
        Folder.Run(["new", .. arguments, "--debug:custom-hive", Folder.PathOf("hive")]).Succeeded();

    public void Dispose() => Folder.Dispose();
}
