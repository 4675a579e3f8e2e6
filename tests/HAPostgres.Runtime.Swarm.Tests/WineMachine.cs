using Xunit;

namespace HAPostgres.Cluster;

/// <summary>The Windows build of hapg under Wine. Docker Desktop's pipes lead to the engine of node1.</summary>
internal sealed class WineMachine : IAsyncDisposable
{
    public const string DesktopPipe = "npipe:////./pipe/dockerDesktopLinuxEngine";

    private const string Image = "hapostgres/test-wine";

    /// <summary>Windows shares the network of node1, on whose loopback address a development cluster listens.</summary>
    private const string OnNode = "nsenter --net=/network";

    private const string Programs = "tests/lab/wine/bin/programs";

    private const string Build = $"""
        docker build --quiet --network host --tag {Image} tests/lab/wine
        dotnet build tests/lab/wine --output {Programs}/tools
        for name in docker ssh; do cp {Programs}/tools/StandIn.exe {Programs}/tools/$name.exe; done
        dotnet publish src/HAPostgres.Cli --runtime win-x64 --self-contained --output {Programs}/hapg \
          -p:UseAppHost=true -p:RunAnalyzers=false -p:NuGetLockFilePath=obj/windows.lock.json
        """;

    private const string Serve = """
        socat "TCP-LISTEN:$ENGINE_PORT,bind=127.0.0.1,reuseaddr,fork,nodelay" UNIX-CONNECT:/engine.sock &
        wine StandIn.exe docker_engine dockerDesktopLinuxEngine
        """;

    private static readonly Lazy<Task> s_built = new(static async () => (await Docker(Build)).Succeeded());

    private readonly string _container = $"hapostgres-wine-{Guid.NewGuid():N}";

    /// <summary>The working directory of the commands. Its name has characters that need quoting.</summary>
    public string Project { get; } = Directory.CreateTempSubdirectory("hapostgres Büro ").FullName;

    /// <summary>The address and the arguments of each call of docker.exe.</summary>
    public string[] DockerCalls => [.. Directory.GetFiles(Project, "*.call").Select(File.ReadAllText)];

    public async Task Start(Lab lab)
    {
        await s_built.Value;
        const string Run = $$$"""
            docker run --detach --init --name "$1" --network none --cap-add SYS_ADMIN --volume "$4:/network" \
              --env XDG_RUNTIME_DIR=/tmp --workdir "$2" --volume "$2:$2" --volume "${3#unix://}:/engine.sock" \
              --volume "$PWD/{{{Programs}}}:/programs:ro" --env 'WINEPATH=Z:\programs\tools;Z:\programs\hapg' --env ENGINE_PORT=2375 \
              --env "NODE_ID=$(docker --host "$3" info --format '{{.Swarm.NodeID}}')" {{{Image}}} {{{OnNode}}} bash -c "$5"
            until [[ -e $2/listening ]]; do docker exec "$1" sleep 0.2; done
            """;

        (await Docker(Run, _container, Project, lab.EngineOf("node1"), lab.NetworkOf("node1"), Serve)).Succeeded();
    }

    /// <summary>Runs a Bash script in which <c>hapg</c> is the Windows program.</summary>
    public async Task<ShellResult> Run(string script)
    {
        ShellResult result = await Docker(
            $$"""docker exec "$1" {{OnNode}} bash -ec 'hapg() { wine hapg.exe "$@"; }; '"$2" """,
            _container,
            script
        );
        TestContext.Current.TestOutputHelper?.WriteLine($"{script}\n{result.Output}");
        return result;
    }

    public async ValueTask DisposeAsync()
    {
        await Docker("docker rm --force $1", _container);
        Directory.Delete(Project, recursive: true);
    }

    private static Task<ShellResult> Docker(string script, params string[] arguments) =>
        Shell.Run("bash", ["-ec", $"eval \"$(build/engine.sh up)\"\n{script}", "bash", .. arguments], TimeSpan.FromMinutes(20));
}
