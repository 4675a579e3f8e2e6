using System.Text.Json;
using Xunit;

namespace HAPostgres.Cluster;

[Collection(OnDeployedCluster.Name)]
public class FailoverTests(DeployedCluster cluster)
{
    /// <summary>Far above the worst case of the settings (50 s): a bound against hanging, not a measurement.</summary>
    private static readonly TimeSpan s_bound = TimeSpan.FromMinutes(3);

    [Fact]
    public async Task The_cluster_that_was_deployed_passes_verify()
    {
        ShellResult verify = await cluster.Swarm.Deploy("verify");

        Assert.True(verify.ExitCode == 0, verify.Output);
        Assert.All(cluster.Topology.Patroni.Members, m =>
            Assert.Contains($"parameters of {m.Name} ", verify.Output, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_failover_loses_no_row_and_the_former_leader_rejoins_as_a_replica()
    {
        int timeline = (await cluster.WaitUntilHealthy(s_bound))[0].GetProperty("timeline").GetInt32();
        string old = await cluster.LeaderHost();
        await using MeasuringWriter writer = await MeasuringWriter.Start(Pool(old));

        // If the lease decides, Swarm can restart a killed container before its lock expires. The container is therefore frozen first.
        string container = await cluster.Swarm.Lab.Container(old, $"{cluster.Topology.Name}_patroni-{old}");
        (await cluster.Swarm.Lab.Docker(old, "pause", container)).Succeeded();
        await writer.WaitForRows(20, s_bound);
        (await cluster.Swarm.Lab.Docker(old, "rm", "--force", container)).Succeeded();
        JsonElement members = await cluster.WaitUntilHealthy(s_bound, after: timeline);
        await writer.Stop();

        Assert.Empty(await writer.LostRows(Primary));
        string oldMember = cluster.Topology.Patroni.Members.Single(m => m.Host == old).Name;
        Assert.NotEqual(
            "leader",
            members.EnumerateArray().Single(m => m.GetProperty("name").GetString() == oldMember).GetProperty("role").GetString()
        );
    }

    private string Primary => cluster.ConnectionString(cluster.Topology.HAProxy.PrimaryPort);

    /// <summary>The pool, by way of the host that is about to suffer first: the client must notice and go elsewhere.</summary>
    private string Pool(string first) =>
        cluster.ConnectionString(
            cluster.Topology.PgBouncer.Port,
            [first, .. cluster.Topology.Hosts.Select(h => h.Name).Where(h => h != first)]
        );
}
