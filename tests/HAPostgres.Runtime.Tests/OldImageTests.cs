using HAPostgres.InMemory;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Deploy;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class OldImageTests
{
    private const string Image = "127.0.0.1:1/hapostgres/haproxy:v";

    [Fact]
    public void The_records_keep_their_images_and_an_obstacle_is_only_a_warning() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, InMemoryRun.Quorum);
            (var run, List<OldImages.Request> requests) = (cluster.Swarm.RunJob, []);
            cluster.Swarm.RunJob = job =>
            {
                if (job.Request is not OldImages.Request request)
                    return run(job);
                requests.Add(request);
                return JobAnswer.Failure("the engine is busy");
            };
            for (int number = 1; number <= 4; number++)
                Assert.Contains("could not be deleted: the engine is busy", await Deploy(number), StringComparison.Ordinal);
            Assert.Equal([$"{Image}1"], requests[^1].Retired.Except(requests[^1].Needed));

            using SwarmClient swarm = cluster.Swarm.Connect();
            await swarm.Api.Secrets.CreateAsync(
                new()
                {
                    Name = "new",
                    Data = [1],
                    Labels = new Dictionary<string, string> { [StackLabels.Cluster] = "billing" },
                }
            );
            Assert.Contains("billing is not deployed", await Deploy(5), StringComparison.Ordinal);
            Assert.Equal(4 * 3, requests.Count);

            async Task<string> Deploy(int number)
            {
                cluster
                    .Open($$"""{ "name": "orders", "hosts": ["a", "b", "c"], "haproxy": { "image": "{{Image}}{{number}}" } }""")
                    .Dispose();
                return (await OperationCase.RunAsync(cluster, "deploy")).Said;
            }
        });
}
