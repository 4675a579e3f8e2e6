using Xunit;

namespace HAPostgres.Cluster;

/// <summary>A swarm on which nothing is deployed yet.</summary>
[CollectionDefinition(Collection)]
public sealed class EmptySwarm : IAsyncLifetime, ICollectionFixture<EmptySwarm>
{
    public const string Collection = "Empty swarm";

    internal ExampleSwarm Swarm { get; } = new();

    public async ValueTask InitializeAsync()
    {
        if (!ClusterTests.Wanted)
            return;
        await Swarm.Boot();
        await Swarm.Lab.Load(Swarm.Topology.CliImage);
    }

    public async ValueTask DisposeAsync()
    {
        if (ClusterTests.Wanted)
            await Swarm.Lab.Down();
    }

    /// <summary>Runs before and after every test. It removes what a setup created, and replaces a damaged swarm.</summary>
    internal async ValueTask Clear()
    {
        if (!ClusterTests.Wanted)
            return;
        ShellResult nodes = await Swarm.Lab.Docker("node1", "node", "ls", "--format", "{{.Status}} {{.ManagerStatus}}");
        if (nodes.Output.Split('\n').Count(static n => n is "Ready Leader" or "Ready Reachable") != Swarm.Topology.Hosts.Count)
        {
            await DisposeAsync();
            await InitializeAsync();
        }
        else if ((await Swarm.Lab.Docker("node1", "secret", "ls", "--quiet")).Succeeded().Output.Length > 0)
            await Swarm.RemoveAll();
    }
}
