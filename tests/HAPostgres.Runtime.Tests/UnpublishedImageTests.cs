using Docker.DotNet.Models;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Rollout;
using HAPostgres.Runtime.Swarm;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>Images without a registry are not requested from a public one.</summary>
public class UnpublishedImageTests
{
    private const string Unqualified = "hapostgres/patroni:1-pg17";
    private const string Local = $"127.0.0.1:1/{Unqualified}";
    private const string Id = "sha256:0123";
    private const string Cluster = """ "name": "orders", "hosts": ["a", "b", "c"], "images": { "tag": "1" } """;
    private const string Current = $$"""{ {{Cluster}} }""";
    private const string Earlier = $$"""{ {{Cluster}}, "patroni": { "image": "{{Unqualified}}" } }""";

    [Fact]
    public void Every_service_and_job_of_a_new_cluster_has_a_local_image() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = new(clock, "a", "b", "c");
            List<string> started = RecordStarts(cluster, static _ => true);

            await cluster.SetupAsync(InMemoryRun.WithPrometheus);
            await cluster.DeployAsync(InMemoryRun.WithPrometheus);

            Assert.NotEmpty(started);
            Assert.All(started, static image => Assert.StartsWith("127.0.0.1:1/hapostgres/", image, StringComparison.Ordinal));
        });

    [Theory]
    [InlineData(Id, new[] { Id })]
    [InlineData(Local, new[] { Id, Local })]
    [InlineData(Unqualified, new[] { Id, Local, Unqualified })]
    public void A_job_uses_the_unqualified_name_of_a_running_service_only_as_the_last_resort(string present, string[] tried) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, Earlier, "a", "b", "c");
            cluster.Swarm.ImagesOfManager[Unqualified] = Id;
            List<string> started = RecordStarts(cluster, image => image == present);
            using CommandContext context = cluster.Open(Current);

            SwarmJobResult result = await context.Jobs.RunAsync(
                new SwarmJob
                {
                    Purpose = "pull",
                    Image = context.Topology.Patroni.Image,
                    Script = "true",
                    NodeId = cluster.Swarm.Nodes[1].ID,
                },
                CancellationToken.None
            );

            Assert.True(result.Succeeded, result.Error);
            Assert.Equal(tried, started);
        });

    [LongFact]
    public void Deploy_tags_the_images_that_hosts_have_under_the_unqualified_name_and_can_be_rolled_back() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, Earlier, "a", "b", "c");
            (cluster.Hosts.MissingImage, cluster.Hosts.UnqualifiedImage) = (Local, Unqualified);

            await cluster.DeployAsync(Current);
            Assert.Equal([Local], PatroniImages(cluster));

            await cluster.DeployAsync(Current, new DeployOptions { Rollback = true });
            Assert.Equal([Unqualified], PatroniImages(cluster));
        });

    [Theory]
    [InlineData(Earlier, Current, Local)]
    [InlineData(Current, Earlier, Unqualified)]
    public void A_missing_image_is_reported_and_not_pulled(string deployed, string wanted, string missing) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, deployed, "a", "b", "c");
            cluster.Hosts.MissingImage = missing;
            List<string> changes = cluster.Record();

            DeployException refused = await Assert.ThrowsAsync<DeployException>(() => cluster.DeployAsync(wanted));

            Assert.Contains($"{missing} on a, b, c", refused.Message, StringComparison.Ordinal);
            Assert.Contains("docker save", refused.Remedy, StringComparison.Ordinal);
            Assert.DoesNotContain(changes, static c => c.Contains("-pull-", StringComparison.Ordinal));
        });

    [Theory]
    [InlineData("""Get "http://127.0.0.1:1/v2/": dial tcp 127.0.0.1:1: connect: connection refused""", true)]
    [InlineData("""Get "http://127.0.0.1:1500/v2/": dial tcp 127.0.0.1:1500: connect: connection refused""", false)]
    public void A_refused_pull_of_a_local_image_means_that_it_is_missing(string error, bool missing) =>
        Assert.Equal(missing, TaskFailure.IsImageMissing(error));

    private static List<string> RecordStarts(InMemoryCluster cluster, Func<string, bool> present)
    {
        List<string> started = [];
        cluster.Swarm.FailureOf = (service, _) =>
        {
            started.Add(ImageOf(service));
            return present(ImageOf(service)) ? null : $"No such image: {ImageOf(service)}";
        };
        return started;
    }

    private static IEnumerable<string> PatroniImages(InMemoryCluster cluster) =>
        cluster
            .Swarm.Services.Select(static s => ImageOf(s.Spec!))
            .Where(static i => i.Contains("patroni", StringComparison.Ordinal))
            .Distinct();

    private static string ImageOf(ServiceSpec service) => service.TaskTemplate!.ContainerSpec!.Image!;
}
