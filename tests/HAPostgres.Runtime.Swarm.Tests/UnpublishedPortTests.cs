using System.Text.Json;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>A cluster whose hosts publish no port for clients, but the status page.</summary>
[Collection(OnDeployedCluster.Name)]
public sealed class UnpublishedPortTests(DeployedCluster cluster) : RolloutOnDeployedCluster(cluster)
{
    private static readonly (string, string)[] s_unpublished =
    [
        ("\"pgbouncer\": {", "\"pgbouncer\": { \"published\": false,"),
        ("\"haproxy\": {", "\"haproxy\": { \"published\": false,"),
    ];

    [LongFact]
    public async Task Commands_reach_a_cluster_whose_hosts_publish_no_port()
    {
        using ArtifactsVariant unpublished = ExampleSwarm.Variant(s_unpublished);
        (await DeployAsync(unpublished)).Succeeded();
        await NoChangeAsync(unpublished);

        await Assert.ThrowsAnyAsync<Npgsql.NpgsqlException>(() => ScalarAsync("SELECT 1"));
        (await Cluster.Swarm.Run(unpublished, "verify")).Succeeded();
        using JsonDocument status = JsonDocument.Parse((await Cluster.Swarm.Run(unpublished, "status", "--json")).Succeeded().Output);
        JsonElement[] connections = [.. status.RootElement.GetProperty("connections").EnumerateArray()];
        Assert.Equal(9, connections.Length);
        Assert.All(connections, static c => Assert.True(c.GetProperty("works").GetBoolean(), c.ToString()));
        (await Cluster.Swarm.Run(unpublished, "drill", "--only", "pooler", "--yes")).Succeeded();
    }
}
