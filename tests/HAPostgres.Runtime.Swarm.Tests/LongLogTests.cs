using System.Diagnostics;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>Docker's stream of a service's log stalls if several tasks on one host have long logs.</summary>
[Collection(EmptySwarm.Collection)]
public sealed class LongLogTests(EmptySwarm empty)
{
    private const int Lines = 4000;

    private string Service => $"{empty.Swarm.Topology.Name}_writer";

    [LongFact]
    public async Task Every_line_of_three_tasks_on_one_host_is_read_once_and_following_includes_a_new_task()
    {
        // The pause exceeds the period that following reads again, as the time between two tasks of a member does.
        string script = $"seq -f \"$HOSTNAME line %0100.0f\" {Lines}; sleep 12; echo $HOSTNAME last; exec sleep infinity";
        await Docker([
            .. "service create --detach --no-resolve-image --no-healthcheck --stop-signal KILL --replicas 3 --entrypoint bash".Split(' '),
            "--constraint=node.hostname==node2",
            $"--label=com.docker.stack.namespace={empty.Swarm.Topology.Name}",
            $"--name={Service}",
            empty.Swarm.Topology.HAProxy.Image,
            "-c",
            script,
        ]);
        try
        {
            await LabCluster.Until(
                async () => (await Read("--tail=1", "--grep=last$")).Length == 3,
                "the tasks have not written their logs"
            );
            string[] lines = await Read();
            Assert.Equal(3 * (Lines + 1), lines.Length);
            Assert.Equal(lines.Length, lines.Distinct().Count());

            using ArtifactsVariant example = ExampleSwarm.Variant();
            using Process follower = empty.Swarm.Start(example, "logs", "writer", "--follow");
            try
            {
                HashSet<string> seen = [];
                await ReadNewLines(follower, seen, 3 * (Lines + 1));
                await Docker("service", "scale", "--detach", $"{Service}=4");
                await ReadNewLines(follower, seen, Lines);
            }
            finally
            {
                follower.Kill();
            }
        }
        finally
        {
            await Docker("service", "rm", Service);
        }
    }

    private static async Task ReadNewLines(Process follower, HashSet<string> seen, int count)
    {
        using CancellationTokenSource limit = new(TimeSpan.FromMinutes(2));
        for (int i = 0; i < count; i++)
        {
            string? line = await follower.StandardOutput.ReadLineAsync(limit.Token);
            Assert.True(line is not null && seen.Add(line), $"the output ended, or repeated a line: {line}");
        }
    }

    private async Task<string[]> Read(params string[] options) =>
        (await empty.Swarm.Deploy(["logs", "writer", "--timeout=1min", .. options]))
            .Succeeded()
            .Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    private async Task Docker(params string[] arguments) => (await empty.Swarm.Lab.Docker("node1", arguments)).Succeeded();
}
