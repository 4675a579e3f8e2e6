using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Images;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class CurrentDockerTests
{
    [Fact]
    public void A_failed_pull_of_Engine_29_is_a_missing_image() =>
        Assert.True(TaskFailure.IsImageMissing("""failed to resolve reference "example.org/etcd:1": example.org/etcd:1: not found"""));

    [Fact]
    public void Shared_memory_has_an_explicit_mode()
    {
        var mounts = DesiredState.Of(Example.Topology).Services.SelectMany(static s => s.TaskTemplate!.ContainerSpec!.Mounts!);

        Assert.Equal(
            [Convert.ToUInt32("1777", 8)],
            mounts.Where(static m => m.Target == "/dev/shm").Select(static m => m.TmpfsOptions!.Mode).Distinct()
        );
    }

    [Fact]
    public void The_cause_of_a_failed_build_is_the_output_of_its_step()
    {
        string[] lines =
        [
            "#1 0.2 E: no package",
            "#12 0.3 another stage",
            "#1 ERROR: exit code: 100",
            .. Enumerable.Repeat("7 | >>> RUN", 30),
        ];

        Assert.Equal($"{lines[0]}\n{lines[2]}", new BuildLog(lines).FailedStep());
    }
}
