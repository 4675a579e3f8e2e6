using HAPostgres.Cluster;

namespace HAPostgres.Load;

/// <summary>A container on one host that does nothing until something is run in it.</summary>
internal sealed class IdleService : IAsyncDisposable
{
    private readonly Lab _lab;
    private readonly string _name;

    private IdleService(Lab lab, string name) => (_lab, _name) = (lab, name);

    /// <summary>Starts it, and waits for its container.</summary>
    public static async Task<IdleService> StartAsync(Lab lab, string name, string host, string image, params string[] networks)
    {
        string[] where = ["--constraint", $"node.hostname=={host}", .. networks.SelectMany(static n => (string[])["--network", n])];
        (
            await lab.Docker(
                "node1",
                ["service", "create", "--detach", "--name", name, "--entrypoint", "sleep", .. where, image, "infinity"]
            )
        ).Succeeded();
        IdleService service = new(lab, name);
        try
        {
            await LabCluster.Until(async () => (await lab.Containers(host, name)).Length > 0, $"{name} has no container on {host}");
            return service;
        }
        catch
        {
            await service.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync() => await _lab.Docker("node1", "service", "rm", _name);
}
