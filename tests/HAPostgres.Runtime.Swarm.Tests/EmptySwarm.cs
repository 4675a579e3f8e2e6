using HAPostgres.Runtime;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>A swarm on which nothing is deployed. A test must leave it with its three managers.</summary>
[CollectionDefinition(Collection)]
public sealed class EmptySwarm : SharedSwarm, ICollectionFixture<EmptySwarm>
{
    public const string Collection = "Empty swarm";

    protected override Task Prepare() => Swarm.Lab.Load(Topology.CliImage);

    protected override async Task<bool> VerifyAfterTest()
    {
        string nodes = "";
        bool ready = await Wait.UntilAsync(
            TimeProvider.System,
            TimeSpan.FromMinutes(4),
            async () =>
            {
                nodes = (await Swarm.Lab.Docker("node1", "node", "ls", "--format", "{{.Status}} {{.ManagerStatus}}")).Output;
                return nodes.Split('\n').Count(static n => n is "Ready Leader" or "Ready Reachable") == Topology.Hosts.Count;
            },
            CancellationToken.None
        );
        Assert.True(ready, $"'docker node ls' does not show three ready managers after the test:\n{nodes}");
        if ((await Swarm.Lab.Docker("node1", "secret", "ls", "--quiet")).Succeeded().Output.Length > 0)
            await Swarm.RemoveAll();
        return true;
    }
}
