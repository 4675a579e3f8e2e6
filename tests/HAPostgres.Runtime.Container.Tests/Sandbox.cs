using Docker.DotNet;
using HAPostgres.Cluster;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Containers;

/// <summary>Owns the Docker objects and the files of one test. A reserved port makes their names unique among concurrent runs.</summary>
internal sealed class Sandbox : IAsyncDisposable
{
    public int Id { get; } = TestPorts.Reserve();

    public string Name => $"hapostgres-test-{Id}";

    public string Root => $"/var/lib/hapostgres/test-{Id}";

    public IDockerClient Engine { get; } = SwarmClient.Open(null).Api;

    public static Task<ShellResult> RunAsync(string program, params string[] arguments) =>
        Shell.Run(program, arguments, ContainerCluster.Timeout);

    public static async Task<string> DockerAsync(params string[] arguments) =>
        (await RunAsync("docker", arguments)).Succeeded().Output.Trim();

    /// <summary>Also removes what a killed run with the same ID has left.</summary>
    public async Task ClearAsync()
    {
        await RemoveAsync(["ps", "--all"], ["rm", "--force", "--volumes"]);
        await RemoveAsync(["volume", "ls"], ["volume", "rm"]);
        await RemoveAsync(["network", "ls"], ["network", "rm"]);
        if (Directory.Exists(Root))
            Directory.Delete(Root, recursive: true);

        async Task RemoveAsync(string[] list, string[] remove)
        {
            if (await DockerAsync([.. list, "--quiet", $"--filter=name={Name}-"]) is { Length: > 0 } found)
                await DockerAsync([.. remove, .. found.Split('\n')]);
        }
    }

    public async ValueTask DisposeAsync()
    {
        Engine.Dispose();
        await ClearAsync();
    }
}
