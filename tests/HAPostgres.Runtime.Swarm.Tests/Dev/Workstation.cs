using Xunit;

namespace HAPostgres.Cluster.Dev;

/// <summary>
/// A developer's machine: a Docker Engine that has the images and is in no swarm, and a user who has installed the packages. The user's
/// only privilege is the group of the Docker socket, and the user's commands share the engine's network namespace.
/// </summary>
[CollectionDefinition]
public sealed class Workstation : IAsyncLifetime, ICollectionFixture<Workstation>
{
    public const string Host = "node1";

    private static readonly TimeSpan s_bound = TimeSpan.FromMinutes(15);

    private readonly ExampleSwarm _example = new();

    internal Lab Lab => _example.Lab;

    internal string Home { get; } = Path.Combine(Path.GetTempPath(), $"hapostgres-home-{Guid.NewGuid():N}");

    public async ValueTask InitializeAsync()
    {
        if (!ClusterTests.Wanted)
            return;
        await Task.WhenAll(StartEngine(), UserPackages.Pack(Home));
        await Succeed(UserPackages.Install);
    }

    public async ValueTask DisposeAsync()
    {
        if (!ClusterTests.Wanted)
            return;
        await Lab.Down();
        Directory.Delete(Home, recursive: true);
    }

    /// <summary>Runs a Bash script as the user, in the home directory.</summary>
    internal Task<ShellResult> Run(string script) =>
        Shell.Run(
            "bash",
            [
                "-ec",
                """
                find "$1" -ignore_readdir_race -user root -exec chown --no-dereference nobody {} +
                cd "$1"
                exec nsenter --net="$2" setpriv --reuid nobody --regid nogroup --groups "$(stat -c %g "${3#unix://}")" \
                  env -i --default-signal HOME="$1" DOCKER_HOST="$3" PATH="$1/.dotnet/tools:$PATH" \
                  DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1 \
                  DOTNET_ROOT="$(dirname "$(readlink -f "$(command -v dotnet)")")" bash -eo pipefail -c "$4" 2>&1
                """,
                "bash",
                Home,
                Lab.NetworkOf(Host),
                Lab.EngineOf(Host),
                script,
            ],
            s_bound
        );

    internal async Task<string> Succeed(string script) => (await Run(script)).Succeeded().Output;

    /// <summary>Builds outside the lab, which has no route to a package feed.</summary>
    internal async Task Build(string project)
    {
        string[] arguments =
        [
            "build",
            $"{Home}/{project}",
            "-warnaserror",
            "-nodeReuse:false",
            $"-p:RestoreAdditionalProjectSources={Home}/hapostgres-packages",
            $"-p:RestorePackagesPath={Home}/packages",
            $"-p:RestoreAdditionalProjectFallbackFolders={UserPackages.Cache}",
        ];
        (await Shell.Run("dotnet", arguments, s_bound)).Succeeded();
    }

    /// <summary>Everything that a development cluster can leave behind.</summary>
    internal Task<string> Inventory() =>
        Succeed(
            """
            docker info --format '{{.Swarm.LocalNodeState}}'
            docker ps --all --format '{{.Names}}'
            docker volume ls --quiet
            docker network ls --format '{{.Name}}'
            find . -type f '(' -path './.config/hapostgres/*' -o -path './.microsoft/usersecrets/*' ')'
            """
        );

    /// <summary>Returns to a plain engine, whatever an earlier test left.</summary>
    internal Task Reset() =>
        Succeed(
            """
            [[ $(docker info --format '{{.Swarm.LocalNodeState}}') == inactive ]] || docker swarm leave --force
            # The engine may be removing a container itself.
            while [[ $(docker ps --all --quiet) ]]; do docker rm --force $(docker ps --all --quiet) || sleep 0.2; done
            docker volume prune --all --force
            docker network prune --force
            rm -rf .config/hapostgres .microsoft deploy shop
            """
        );

    /// <summary>The second host is off until a test needs another node.</summary>
    private async Task StartEngine()
    {
        await Lab.Up(hosts: 2);
        (await Lab.Docker("node2", "swarm", "leave")).Succeeded();
        await Lab.KillEngine("node2");
        await Lab.Load(_example.Images);
        foreach (string image in _example.Images)
            (await Lab.Docker(Host, "tag", image, image.Replace("/hapostgres/", "/dev/hapostgres/", StringComparison.Ordinal))).Succeeded();
    }
}
