using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Secrets;
using HAPostgres.Runtime.Swarm;
using Xunit;

namespace HAPostgres.Cluster;

[Collection(OnDeployedCluster.Name)]
public class AgentContractTests(DeployedCluster cluster)
{
    [LongFact]
    public async Task The_real_agent_passes_the_contract_cases()
    {
        CancellationToken cancel = TestContext.Current.CancellationToken;
        string artifacts = cluster.Swarm.ArtifactsDirectory;
        using SwarmClient swarm = await SwarmClient.ConnectAsync(cluster.Swarm.Lab.EngineOf("node1"), cancel);
        await swarm.CheckManagerAsync(cancel);
        var secrets = SecretsDirectory.Find(ExampleSwarm.Secrets, cluster.Topology.Name, artifacts, static _ => null);
        using CommandContext context = new(cluster.Topology, new(artifacts), secrets, swarm, new(json: true), new());

        IReadOnlyList<string> violations = await new AgentContract(context, cancel).RunAsync();

        Assert.True(violations.Count == 0, string.Join('\n', violations));
    }
}
