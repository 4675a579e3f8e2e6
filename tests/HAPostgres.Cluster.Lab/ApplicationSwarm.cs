namespace HAPostgres.Cluster;

/// <summary>A cluster, and a directory with the packages and templates in which its applications are built.</summary>
internal sealed class ApplicationSwarm(ManifestSwarm swarm, string manifest) : IAsyncDisposable
{
    private const string Functions = """
        set -eo pipefail
        cd "$WORK"
        hapg() { dotnet "$ROOT/src/HAPostgres.Cli/bin/Debug/net11.0/hapg.dll" "$@" --artifacts "$WORK/deploy/artifacts/orders"; }
        export RestoreAdditionalProjectSources=$WORK/feed RestorePackagesPath=$WORK/packages MSBUILDDISABLENODEREUSE=1
        export RestoreAdditionalProjectFallbackFolders=${NUGET_PACKAGES:-$HOME/.nuget/packages}

        """;

    public string Work { get; } = Directory.CreateTempSubdirectory("hapostgres-application-").FullName;

    public ManifestSwarm Swarm => swarm;

    /// <summary>Deploys the cluster while a script builds the new application in the current directory.</summary>
    public async Task Up(string build)
    {
        File.WriteAllText($"{Directory.CreateDirectory($"{Work}/deploy")}/cluster.hapg.json", manifest);
        Task<string> building = Bash(
            $"""
            dotnet pack "$ROOT" --no-build -c Debug -p:PackageVersion=99.0.0 -o feed
            dotnet "$ROOT/src/HAPostgres.Cli/bin/Debug/net11.0/hapg.dll" build --manifest deploy/cluster.hapg.json
            dotnet new install feed/HAPostgres.Templates.99.0.0.nupkg --debug:custom-hive "$WORK/hive"
            dotnet new hapg-app --output my-shop --debug:custom-hive "$WORK/hive"
            cd my-shop
            {build}
            """
        );
        await Task.WhenAll(
            building,
            swarm.Run(manifest, "up", "--yes").ContinueWith(static t => t.Result.Succeeded(), TaskScheduler.Default)
        );
    }

    public async Task<string> Bash(string script) => (await Run(script)).Succeeded().Output;

    public Task<ShellResult> Run(string script)
    {
        Dictionary<string, string> environment = new(ExampleSwarm.Environment(swarm.Lab.EngineOf("node1")))
        {
            ["WORK"] = Work,
            ["ROOT"] = Repository.Root,
        };
        return Shell.Run("bash", ["-c", Functions + script], TimeSpan.FromMinutes(15), environment);
    }

    public async ValueTask DisposeAsync()
    {
        await swarm.DisposeAsync();
        Directory.Delete(Work, recursive: true);
    }
}
