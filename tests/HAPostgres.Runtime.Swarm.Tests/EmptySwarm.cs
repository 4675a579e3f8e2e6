using Xunit;
using Xunit.v3;

namespace HAPostgres.Cluster;

/// <summary>
/// A swarm on which nothing is deployed, shared by tests in any order. A test that leaves it without its three managers fails, and the next
/// test gets a new swarm.
/// </summary>
[CollectionDefinition(Collection)]
public sealed class EmptySwarm : INotifyTestLifecycleAsync, IAsyncDisposable, ICollectionFixture<EmptySwarm>
{
    public const string Collection = "Empty swarm";

    private bool _booted;
    private bool _verified;

    internal ExampleSwarm Swarm { get; } = new();

    public async ValueTask OnTestStartingAsync(IXunitTest test)
    {
        if (test.SkipReason is not null || _verified)
            return;
        ClusterTests.SkipUnlessWanted();
        await DisposeAsync();
        _booted = true;
        await Swarm.Boot();
        await Swarm.Lab.Load(Swarm.Topology.CliImage);
        _verified = true;
    }

    public async ValueTask OnTestFinishedAsync(IXunitTest test)
    {
        if (test.SkipReason is not null || !_verified)
            return;
        _verified = false;
        await LabCluster.Until(AllManagersAreReady, "the test left the swarm without its three managers");
        if ((await Swarm.Lab.Docker("node1", "secret", "ls", "--quiet")).Succeeded().Output.Length > 0)
            await Swarm.RemoveAll();
        _verified = true;
    }

    public async ValueTask DisposeAsync()
    {
        if (_booted)
            await Swarm.Lab.Down();
        _booted = false;
    }

    private async Task<bool> AllManagersAreReady()
    {
        ShellResult nodes = await Swarm.Lab.Docker("node1", "node", "ls", "--format", "{{.Status}} {{.ManagerStatus}}");
        return nodes.Output.Split('\n').Count(static n => n is "Ready Leader" or "Ready Reachable") == Swarm.Topology.Hosts.Count;
    }
}
