using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Workflows.Images;
using Xunit;
using static HAPostgres.Runtime.Tests.ImageSupplyTests;

namespace HAPostgres.Runtime.Tests;

public class ImageConsistencyTests
{
    [Fact]
    public void Mixed_platforms_are_rejected_even_if_no_image_is_missing() =>
        Run(
            static async (cluster, _) =>
            {
                await SetupAsync(cluster);
                cluster.Swarm.Nodes[2].Description!.Platform!.Architecture = "x86_64";

                await RejectsDeploymentAsync(cluster, "linux/arm64 on a, b; linux/amd64 on c");
            }
        );

    [Fact]
    public void A_cluster_that_already_runs_on_mixed_platforms_can_be_deployed() =>
        Run(
            static async (cluster, _) =>
            {
                await UpAsync(cluster);
                cluster.Swarm.Nodes[2].Description!.Platform!.Architecture = "x86_64";

                Assert.Equal(ExitCode.Success, (await DeployAsync(cluster)).ExitCode);
            }
        );

    [Fact]
    public void A_deployed_host_of_another_platform_is_accepted_without_a_running_task() =>
        Run(
            static async (cluster, images) =>
            {
                await UpAsync(cluster);
                cluster.Swarm.Nodes[2].Description!.Platform!.Architecture = "x86_64";
                cluster.Swarm.Nodes[2].Spec!.Availability = "drain";
                foreach (var key in images.Images.Keys.Where(static k => k is ("c", _)).ToList())
                    images.Images[key] = images.Images[key] with { Platform = "linux/amd64" };
                using CommandContext context = cluster.Open(cluster.Manifest);

                Assert.Empty(await ImageSupply.PlanAsync(context, hosts: null, CancellationToken.None));
                Assert.Empty(cluster.Swarm.RunningTasks("orders_patroni-c"));
            }
        );

    [Fact]
    public void An_image_for_another_platform_is_rejected_before_a_build() =>
        Run(
            static async (cluster, images) =>
            {
                images.Images[("b", PatroniImage)] = new("linux/amd64", "1");

                await RefusesAsync(cluster, "on b is for linux/amd64, but the host is linux/arm64");
                Assert.Empty(images.Built);
            }
        );

    [Fact]
    public void An_image_for_another_platform_is_rejected_without_ssh() =>
        Run(
            static async (cluster, _) =>
            {
                cluster.Engines = null;
                await UpAsync(cluster);
                string[] before = Deployed(cluster);
                cluster.Open("""{ "name": "orders", "hosts": ["a", "b", "c"], "etcd": { "image": "example.org/etcd:2" } }""").Dispose();
                cluster.Hosts.Findings = static state =>
                    JobAnswer.Of(state with { Platforms = new() { ["example.org/etcd:2"] = "linux/amd64" } });

                await RefusesAsync(cluster, "etcd:2 on c is for linux/amd64");
                await RejectsDeploymentAsync(cluster, "etcd:2 on c is for linux/amd64");
                Assert.Equal(before, Deployed(cluster));
            }
        );

    [Fact]
    public void A_differing_build_is_replaced_before_the_first_deployment() =>
        Run(
            static async (cluster, images) =>
            {
                await SetupAsync(cluster);
                images.Images[("a", PatroniImage)] = new("linux/arm64", "0");

                await DeployAsync(cluster);

                Assert.All(images.Images.Values, static i => Assert.Equal("1", i.Layers));
            }
        );

    [Fact]
    public void New_hosts_get_only_the_running_build() =>
        Run(
            static async (cluster, images) =>
            {
                await UpAsync(cluster);
                cluster.Open(InMemoryRun.Five).Dispose();
                foreach (string image in Deployed(cluster))
                    images.Images[("d", image)] = new("linux/arm64", "0");
                images.FailureOf = Failing("^[abc]:", "Connection refused");
                await RejectsDeploymentAsync(cluster, "Could not reach a");

                images.FailureOf = static _ => null;
                await SetupAsync(cluster);

                Assert.Equal(("1", "1"), (images.Images[("d", PatroniImage)].Layers, images.Images[("e", PatroniImage)].Layers));
            }
        );

    [LongFact]
    public void Different_running_builds_must_be_rebuilt_before_a_host_is_added() =>
        Run(
            static async (cluster, images) =>
            {
                await UpAsync(cluster);
                images.Images[("c", PatroniImage)] = new("linux/arm64", "0");
                cluster.Open(InMemoryRun.Five).Dispose();
                await RejectsDeploymentAsync(cluster, $"different packages in {PatroniImage} (a, b; c)");

                await DeployAsync(cluster, "--rebuild");

                Assert.Equal("1", images.Images[("c", Assert.Single(Deployed(cluster), ImageRevisions.Is))].Layers);
            }
        );

    private static Task<DeployException> RejectsDeploymentAsync(InMemoryCluster cluster, string words) =>
        cluster.RefusesAsync(ExitCode.PreconditionMissing, words, DeployCommand.Definition, "--yes");
}
