using System.Formats.Tar;
using System.IO.Compression;
using Xunit;

namespace HAPostgres.Build;

/// <summary>Programs that were compiled against the packages of an earlier release run with the current ones, unchanged.</summary>
[Trait("Category", "Build")]
[Collection(typeof(PackedProjects))]
public sealed class BinaryCompatibilityTests(PackedProjects packed)
{
    private const string Output = "bin/Debug/net10.0";

    private readonly ThrowAwayFolder _folder = packed.Folder;

    /// <summary>Only the assemblies are replaced. The application keeps its deps.json, its Npgsql and its Entity Framework.</summary>
    [LongTheory]
    [InlineData("c8723b09", "c8723b09", "nothing")]
    [InlineData("aade93c3", "aade93c3", "shop")]
    [InlineData("a732716b", "aade93c3", "nothing")]
    public void An_application_of_a_release_runs_with_the_current_client_assemblies(string release, string program, string inStartup)
    {
        string[] libraries = ["HAPostgres.Topology", "HAPostgres.Client", "HAPostgres.Client.EntityFrameworkCore"];
        string version = PackRelease(release, [.. libraries, "HAPostgres.Build"]),
            hosting = File.ReadAllText(Path.Combine(Repository.Root, "tests", "releases", "Hosting.cs")),
            tagged = $$"""{ "images": { "registry": "registry.example.org", "tag": "7" }, {{ThrowAwayFolder.Shop[1..]}}""";

        Compare(
            $"client-{release}",
            ProgramOf(program),
            ThrowAwayFolder.Shop,
            "run,run-result,cast,open,command,service,save,unit,updated"
        );
        Compare($"hosting-{release}", hosting, ThrowAwayFolder.Shop, $"startup none service: {inStartup}");
        Compare($"tagged-{release}", hosting, tagged, $"startup none service: {inStartup}");

        void Compare(string project, string source, string manifest, string line)
        {
            Build(project, "HAPostgres.Client.EntityFrameworkCore;HAPostgres.Build", version, source, manifest);
            string expected = RunApplication(project);
            foreach (string library in libraries)
            {
                using ZipArchive package = ZipFile.OpenRead(_folder.PathOf($"feed/{library}.{packed.Version}.nupkg"));
                ZipArchiveEntry assembly = package.Entries.Single(e => e.Name == $"{library}.dll");
                assembly.ExtractToFile(_folder.PathOf($"{project}/{Output}/{assembly.Name}"), overwrite: true);
            }

            Assert.Contains(line, expected, StringComparison.Ordinal);
            Assert.Equal(expected, RunApplication(project));
        }

        string RunApplication(string project)
        {
            using LocalPostgres postgres = new();
            return _folder
                .Run($"{project}/{Output}/program.dll", $"--HAPostgres:orders:ConnectionString={postgres.ConnectionString()}")
                .Succeeded()
                .Output.Trim();
        }
    }

    /// <summary>The package has more assemblies than it had, so a project with the current package supplies them and deps.json.</summary>
    [LongFact]
    public void A_program_of_699db6d_finds_the_types_that_have_moved()
    {
        string version = PackRelease("699db6d", "HAPostgres.Runtime", "HAPostgres.Build");
        Build("old-program", "HAPostgres;HAPostgres.Build", version, ProgramOf("699db6d"));
        Build("current-program", "HAPostgres", packed.Version, "return 1;");
        File.Copy(_folder.PathOf($"old-program/{Output}/program.dll"), _folder.PathOf($"current-program/{Output}/program.dll"), true);

        string output = _folder.Run($"current-program/{Output}/program.dll").Succeeded().Output;

        Assert.StartsWith("orders 3 patroni-b HAPG0003 True HAPostgres.Compiler\n", output, StringComparison.Ordinal);
        Assert.Contains("switchover", output, StringComparison.Ordinal);
    }

    private static string ProgramOf(string release) =>
        File.ReadAllText(Path.Combine(Repository.Root, "tests", "releases", release, "Program.cs"));

    /// <summary>Builds the release from the history of this repository, and adds its packages to the feed "released".</summary>
    /// <returns>The version of the packages.</returns>
    private string PackRelease(string release, params string[] projects)
    {
        Assert.SkipWhen(
            !Path.Exists(Path.Combine(Repository.Root, ".git"))
                || _folder.Git("-C", Repository.Root, "rev-list", "--ignore-missing", "--max-count=1", release).Length == 0,
            $"this clone is without the commit {release}: git fetch --unshallow"
        );
        string archive = _folder.PathOf($"{release}.tar");
        _folder.Git("-C", Repository.Root, "archive", "--output", archive, release);
        TarFile.ExtractToDirectory(archive, Directory.CreateDirectory(_folder.PathOf(release)).FullName, overwriteFiles: false);
        string version = $"0.1.0-release-{release}";
        // A later compiler can have more warnings.
        const string Lenient = "-p:RunAnalyzers=false;TreatWarningsAsErrors=false";
        string[] options = ["-c", "Debug", "-o", "released", $"-p:PackageVersion={version}", Lenient];
        foreach (string project in projects)
            _folder.Run(["pack", $"{release}/src/{project}", .. options]).Succeeded();
        return version;
    }

    private void Build(string project, string packages, string version, string program, string manifest = ThrowAwayFolder.Shop)
    {
        _folder.Write($"{project}/cluster.hapg.json", manifest);
        _folder.Write($"{project}/Program.cs", program);
        _folder.Write(
            $"{project}/program.csproj",
            $"""
            <Project Sdk="Microsoft.NET.Sdk.Web">
              <PropertyGroup>
                <TargetFramework>net10.0</TargetFramework>
                <RollForward>Major</RollForward>
                <RootNamespace>Acme</RootNamespace>
                <Nullable>enable</Nullable>
                <ImplicitUsings>enable</ImplicitUsings>
                <HAPostgresRender>false</HAPostgresRender>
                <RestoreAdditionalProjectSources>../feed;../released</RestoreAdditionalProjectSources>
                <!-- The compiler server could have loaded the generator of another release. -->
                <UseSharedCompilation>false</UseSharedCompilation>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="{packages}" Version="[{version}]" />
              </ItemGroup>
            </Project>
            """
        );
        _folder.Run("build", project).Succeeded();
    }
}
