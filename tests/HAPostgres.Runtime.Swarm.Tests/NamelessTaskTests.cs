using Xunit;

namespace HAPostgres.Cluster;

/// <summary>Swarm gives no DNS name to a task that starts while its managers elect a leader.</summary>
[Collection(OnDeployedCluster.Name)]
public sealed class NamelessTaskTests(DeployedCluster cluster)
{
    private Lab Lab => cluster.Swarm.Lab;

    [LongFact]
    public async Task Every_task_finds_its_own_name()
    {
        foreach (string host in cluster.Topology.Hosts.Select(static h => h.Name))
        {
            string[] containers = (await Lab.Docker(host, "ps", "--format", "{{.Names}}", "--filter", $"name=^{cluster.Topology.Name}_"))
                .Succeeded()
                .Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
            Assert.NotEmpty(containers);
            foreach (string container in containers)
                await LabCluster.Until(() => KnowsItsName(host, container), $"{container} does not find its name");
        }
    }

    private async Task<bool> KnowsItsName(string host, string container) =>
        (await Lab.Docker(host, "exec", container, "test", "-e", "/dev/shm/hapostgres-name-known")).ExitCode == 0;
}
