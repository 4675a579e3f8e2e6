using Npgsql;
using Xunit;
using Xunit.v3;

namespace HAPostgres.Cluster;

[Collection(OnDeployedCluster.Name)]
public sealed class DeployedClusterTests(DeployedCluster cluster)
{
    [LongFact]
    public async Task A_setting_that_a_test_leaves_changed_fails_the_verification_and_the_next_test_gets_a_new_cluster()
    {
        var test = (IXunitTest)TestContext.Current.Test!;
        string leader = await cluster.LeaderHost();
        string container = await cluster.Swarm.Lab.Container(leader, $"{cluster.Topology.Name}_patroni-{leader}");
        string[] psql = ["psql", "-X", "-c", "ALTER SYSTEM SET work_mem = 3072", "-c", "SELECT pg_reload_conf()"];
        (await cluster.Swarm.Lab.Docker(leader, ["exec", container, .. psql])).Succeeded();
        await LabCluster.Until(async () => await WorkMemory() == "3MB", "the setting was not reloaded");

        Exception failure = await Assert.ThrowsAnyAsync<Exception>(async () => await cluster.OnTestFinishedAsync(test));
        Assert.Contains("work_mem", failure.Message, StringComparison.Ordinal);

        await cluster.OnTestStartingAsync(test);
        Assert.NotEqual("3MB", await WorkMemory());
    }

    private async Task<string?> WorkMemory()
    {
        await using var primary = NpgsqlDataSource.Create(cluster.ConnectionString(cluster.Topology.HAProxy.PrimaryPort));
        await using NpgsqlCommand query = primary.CreateCommand("SHOW work_mem");
        return (string?)await query.ExecuteScalarAsync(TestContext.Current.CancellationToken);
    }
}
