using System.Text.Json;
using HAPostgres.Runtime.Dev;
using HAPostgres.Runtime.Workflows.Setup;
using Xunit;

namespace HAPostgres.Cluster;

public sealed class WindowsTests : IAsyncDisposable
{
    private const string Manifest = """{ "name": "orders", "hosts": ["a", "b", "c"] }""";

    private const string Secrets = "~/.wine/drive_c/users/*/AppData/Roaming/hapostgres";

    private const string DesktopContext = $$"""
        export DOCKER_CONFIG=config
        meta=config/contexts/meta/$(printf desktop-linux | sha256sum | cut -c 1-64)
        mkdir -p $meta
        echo '{ "currentContext": "desktop-linux" }' >config/config.json
        echo '{ "Endpoints": { "docker": { "Host": "{{WineMachine.DesktopPipe}}" } } }' >$meta/meta.json
        """;

    private readonly ExampleSwarm _swarm = new();
    private readonly WineMachine _windows = new();

    public async ValueTask DisposeAsync()
    {
        await _windows.DisposeAsync();
        if (ClusterTests.Wanted)
            await _swarm.Lab.Down();
    }

    [LongFact]
    public async Task A_cluster_that_was_deployed_from_Linux_is_operated_from_Windows()
    {
        ClusterTests.SkipUnlessWanted();
        await _swarm.Boot();
        (await _swarm.Deploy("up", "--yes")).Succeeded();
        await _windows.Start(_swarm.Lab);
        foreach (string manifest in Directory.GetFiles(Repository.Root, "cluster.hapg*.json"))
            File.WriteAllText($"{_windows.Project}/{Path.GetFileName(manifest)}", File.ReadAllText(manifest).ReplaceLineEndings("\r\n"));

        await Succeed("hapg build --environment lab");
        Assert.Equal(
            File.ReadAllText($"{_swarm.ArtifactsDirectory}/artifacts.sha256"),
            File.ReadAllText($"{_windows.Project}/artifacts/{_swarm.Topology.Name}/artifacts.sha256")
        );

        await Succeed("hapg secrets fetch --yes");
        await AssertPrivate($"{Secrets}/*");

        await Succeed($"hapg status --json --host {WineMachine.DesktopPipe} >status.json");
        JsonElement status = JsonElement.Parse(File.ReadAllText($"{_windows.Project}/status.json"));
        Assert.Empty(status.GetProperty("gaps").EnumerateArray());

        Assert.Contains("no changes", await Succeed($"{DesktopContext}\nhapg plan"), StringComparison.OrdinalIgnoreCase);
        Assert.Contains("fetch", await Succeed("hapg history --host ssh://manager"), StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Dev_up_builds_its_images_with_the_docker_command()
    {
        ClusterTests.SkipUnlessWanted();
        await _swarm.Lab.Up(1, _swarm.Images);
        await _windows.Start(_swarm.Lab);
        File.WriteAllText($"{_windows.Project}/cluster.hapg.json", Manifest);

        // The stand-in builds nothing, so this run ends when it needs an image.
        await _windows.Run("hapg dev up --yes --host npipe://./pipe/dockerDesktopLinuxEngine");
        foreach (string image in _swarm.Images)
        {
            string name = image.Replace("/hapostgres/", "/dev/hapostgres/", StringComparison.Ordinal);
            string call = Assert.Single(_windows.DockerCalls, c => c.Contains($" --tag {name} ", StringComparison.Ordinal));
            Assert.StartsWith($"{WineMachine.DesktopPipe} build --platform linux/", call, StringComparison.Ordinal);
            (await _swarm.Lab.Docker("node1", "tag", image, name)).Succeeded();
        }

        // Wine cannot create an ECDSA key, so the certificates come from Linux.
        ClusterTopology dev = DevTopology.Of(ManifestCompiler.Compile(new("cluster.hapg.json", Manifest), null).Topology!, 20000);
        new Certificates($"{_windows.Project}/tls", dev).Complete([.. dev.Secrets.Select(static s => s.Key.Split('.')[0])], ["127.0.0.1"]);
        // Wine adds the access rules of the parent directory even to a protected list.
        await Succeed(
            $"cd {Secrets}/.dev/orders-dev-*; chmod 700 .; mkdir -p secrets; cp -R \"$OLDPWD/tls\" secrets; "
                + "chmod a+rX secrets secrets/tls/*"
        );

        await Succeed("hapg dev up --yes");
        await AssertPrivate($"{Secrets}/.dev/*/secrets");
        await Succeed("hapg dev down --confirm orders-dev");
    }

    /// <summary>Wine maps the access of Everyone to the mode bits for other users.</summary>
    private async Task AssertPrivate(string directory) =>
        Assert.Empty(await Succeed($"cd {directory}; find . .env tls tls/* -prune -perm /o=rwx"));

    private async Task<string> Succeed(string script) => (await _windows.Run(script)).Succeeded().Output;
}
