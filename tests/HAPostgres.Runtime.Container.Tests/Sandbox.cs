using Docker.DotNet;
using HAPostgres.Cluster;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Containers;

/// <summary>Owns the Docker objects and the files of one test. A reserved port makes their names unique among concurrent runs.</summary>
internal sealed class Sandbox : IAsyncDisposable
{
    private Sandbox() { }

    public int Id { get; } = TestPorts.Reserve();

    public string Name => $"hapostgres-test-{Id}";

    public string Root => $"/var/lib/hapostgres/test-{Id}";

    public IDockerClient Engine { get; } = SwarmClient.Open(null).Api;

    public static Task<ShellResult> RunAsync(string program, params string[] arguments) =>
        Shell.Run(program, arguments, ContainerCluster.Timeout);

    public static async Task<string> DockerAsync(params string[] arguments) =>
        (await RunAsync("docker", arguments)).Succeeded().Output.Trim();

    /// <summary>Removes what an earlier run with the same ID has left. If one of its networks remains, takes the next ID.</summary>
    public static async Task<Sandbox> CreateAsync()
    {
        while (true)
        {
            Sandbox sandbox = new();
            if (await sandbox.ClearAsync())
                return sandbox;
            sandbox.Engine.Dispose();
        }
    }

    public async ValueTask DisposeAsync()
    {
        Engine.Dispose();
        await ClearAsync();
    }

    /// <returns>False if a network remains.</returns>
    private async Task<bool> ClearAsync()
    {
        // Concurrent removals can corrupt a network's endpoint count, so each object has its own command.
        foreach (string container in await ListAsync("ps", "--all"))
            await DockerAsync("rm", "--force", "--volumes", container);
        foreach (string volume in await ListAsync("volume", "ls"))
            await DockerAsync("volume", "rm", volume);
        if (Directory.Exists(Root))
            Directory.Delete(Root, recursive: true);
        foreach (string network in await ListAsync("network", "ls"))
        {
            ShellResult removal = await RunAsync("docker", "network", "rm", network);
            if (removal.Output.Contains("active endpoint", StringComparison.Ordinal) && await ListAsync("ps", "--all") is [])
                TestContext.Current.AddWarning($"Docker cannot remove the unused network {network} until it restarts (moby issue 42119).");
            else
                removal.Succeeded();
        }
        return await ListAsync("network", "ls") is [];
    }

    private async Task<string[]> ListAsync(params string[] command) =>
        (await DockerAsync([.. command, "--quiet", $"--filter=name={Name}-"])).Split('\n', StringSplitOptions.RemoveEmptyEntries);
}
