using HAPostgres.Runtime.Swarm;
using Xunit;

namespace HAPostgres.Cluster;

[Collection(EmptySwarm.Collection)]
public sealed class FirstDeploymentTests(EmptySwarm empty)
{
    [LongFact]
    public async Task Docker_stack_deploy_creates_a_working_cluster_from_the_rendered_files()
    {
        ExampleSwarm swarm = empty.Swarm;
        string stack = Path.Combine(swarm.ArtifactsDirectory, ArtifactsDirectory.StackFileName);
        (await swarm.Deploy("setup", "--yes")).Succeeded();

        (
            await swarm.Lab.Docker("node1", "stack", "deploy", "--detach", "--resolve-image=never", "-c", stack, swarm.Topology.Name)
        ).Succeeded();
        await new LabCluster(swarm.Lab, swarm.Topology).WaitUntilHealthy(TimeSpan.FromMinutes(5));

        ShellResult verify = await swarm.Deploy("verify");
        Assert.True(verify.ExitCode == 0, verify.Output);
    }
}
