using System.Text.RegularExpressions;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Swarm;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class ImageSupplyTests
{
    private const string Cluster = """ "name": "orders", "hosts": ["a", "b", "c"] """;
    private const string Registry = $$"""{ {{Cluster}}, "images": { "registry": "registry.example:5000" } }""";

    private const string Hub = $$"""{ {{Cluster}}, "images": { "registry": "docker.io/acme" } }""";

    private static string Etcd => RenderedManifest.Of(InMemoryRun.Manifest).Topology.Etcd.Image;

    internal static string PatroniImage => RenderedManifest.Of(InMemoryRun.Manifest).Topology.Patroni.Image;

    [Fact]
    public void A_new_cluster_gets_images_for_its_platform_and_later_deployments_contact_no_host() =>
        Run(
            static async (cluster, images) =>
            {
                await UpAsync(cluster);

                Assert.Equal(["etcd", "haproxy", "patroni", "pgbouncer"], images.Built.Order());
                Assert.Equal(16, images.Images.Values.Count(static i => i.Platform == "linux/arm64"));
                Assert.Single(images.Calls, static c => c.Contains("docker save", StringComparison.Ordinal));
                Assert.Contains(images.Calls, static c =>
                    c.EndsWith("-oProxyJump=ops@a:2222 -l ops -p 2222 -- 127.77.0.2 docker load --quiet", StringComparison.Ordinal)
                );

                images.Calls.Clear();
                await DeployAsync(cluster);
                Assert.Empty(images.Calls);
            }
        );

    [Fact]
    public void An_image_that_a_host_has_is_copied_from_there_and_not_from_this_machine() =>
        Run(
            static async (cluster, images) =>
            {
                images.Images[("c", Etcd)] = new("linux/arm64", "deployed");
                images.Images[(InMemoryImages.Local, Etcd)] = new("linux/arm64", "other");

                await SetupAsync(cluster);

                Assert.DoesNotContain("etcd", images.Built);
                Assert.Equal("deployed", images.Images[("a", Etcd)].Layers);
            }
        );

    [Fact]
    public void Without_a_local_engine_or_forwarding_the_manager_builds_and_hosts_are_reached_directly() =>
        Run(
            static async (cluster, images) =>
            {
                images.FailureOf = Failing("^local|ProxyJump", "refused");

                Assert.Contains("on the manager", (await SetupAsync(cluster)).Said, StringComparison.Ordinal);
                Assert.Equal(12, images.Images.Count);
            }
        );

    [Theory]
    [InlineData("^b:", "Host key verification failed", "Could not reach b", ExitCode.PreconditionMissing)]
    [InlineData("^b:.* load", "no space left on device", "from this machine to b", ExitCode.Failed)]
    [InlineData("docker save", "input/output error", "Could not export", ExitCode.Failed)]
    [InlineData("docker build", "apt-get failed", "Could not build", ExitCode.Failed)]
    public void A_failure_names_its_cause_and_a_second_run_continues(string call, string cause, string message, ExitCode code) =>
        Run(
            async (cluster, images) =>
            {
                images.FailureOf = Failing(call, cause);
                cluster.Refuse("probe");
                DeployException failure = await cluster.RefusesAsync(code, message, SetupCommand.Definition, "--yes");
                Assert.Contains(cause, failure.Message, StringComparison.Ordinal);

                images.FailureOf = static _ => null;
                cluster.Swarm.FailureOf = static (_, _) => null;
                await SetupAsync(cluster);

                Assert.Equal((4, 16), (images.Built.Count, images.Images.Count));
                Assert.Single(images.Calls, static c => c.EndsWith("-- a docker load --quiet", StringComparison.Ordinal));
            }
        );

    [Fact]
    public void A_host_that_has_its_images_needs_no_ssh_access() =>
        Run(
            static async (cluster, images) =>
            {
                await SetupAsync(cluster);
                images.FailureOf = Failing("^[bc]:", "Connection refused");

                Assert.Equal(ExitCode.Success, (await DeployAsync(cluster)).ExitCode);
            }
        );

    [Fact]
    public void An_engine_with_another_node_id_receives_nothing() =>
        Run(
            static async (cluster, images) =>
            {
                images.Route = static _ => "a";
                cluster.Refuse("probe");

                await RefusesAsync(cluster, "the engine there is not node");
                Assert.Empty(images.Images);
            }
        );

    [Theory]
    [InlineData("custom")]
    [InlineData("0123456789ab")]
    public void A_custom_image_is_never_built(string tag) =>
        Run(
            static async (cluster, images) =>
            {
                await SetupAsync(cluster);
                Assert.Equal(["haproxy", "patroni", "pgbouncer"], images.Built.Order());
            },
            $$"""{ {{Cluster}}, "etcd": { "image": "127.0.0.1:1/hapostgres/etcd:{{tag}}" } }"""
        );

    [Fact]
    public void Only_images_that_the_registry_lacks_are_built_and_pushed() =>
        Run(
            static async (cluster, images) =>
            {
                string etcd = RenderedManifest.Of(Registry).Topology.Etcd.Image;
                cluster.Swarm.Objects.Registry[etcd] = "sha256:kept";

                await SetupAsync(cluster);

                Assert.Equal(["haproxy", "patroni", "pgbouncer"], images.Built.Order());
                Assert.Equal((4, "sha256:kept"), (cluster.Swarm.Objects.Registry.Count, cluster.Swarm.Objects.Registry[etcd]));
                Assert.All(images.Images.Keys, static k => Assert.Equal(InMemoryImages.Local, k.Engine));
            },
            Registry
        );

    [Fact]
    public void Docker_Hub_gets_a_new_repository_for_each_image() =>
        Run(
            static async (cluster, _) =>
            {
                await UpAsync(cluster);

                Assert.Equal(Deployed(cluster), cluster.Swarm.Objects.Registry.Keys.Order());
                Assert.All(Deployed(cluster), static image => Assert.Matches("^docker.io/acme/hapostgres-[a-z]+:", image));
            },
            Hub
        );

    [Fact]
    public void A_dry_run_lists_the_image_steps_and_builds_nothing() =>
        Run(
            static async (cluster, images) =>
            {
                await UpAsync(cluster);
                cluster.Open($$"""{ {{Cluster}}, "images": { "tag": "2" } }""").Dispose();
                images.Built.Clear();

                CommandAnswer preview = await DeployAsync(cluster, "--dry-run");

                Assert.Equal(["build-images", "copy-images"], Kinds(preview).Take(2));
                Assert.Empty(images.Built);
                Assert.Equal(Kinds(preview), Kinds(await DeployAsync(cluster)));
            }
        );

    [Fact]
    public void A_dry_run_lists_all_steps_for_a_new_host_without_images() =>
        Run(
            static async (cluster, images) =>
            {
                await UpAsync(cluster);
                cluster.Open(InMemoryRun.Five).Dispose();
                cluster.Swarm.FailureOf = (_, node) =>
                    images.Images.ContainsKey((node.Description!.Hostname!, PatroniImage)) ? null : "No such image";

                CommandAnswer preview = await DeployAsync(cluster, "--dry-run");

                Assert.Contains("assumes that it is empty", preview.Said, StringComparison.Ordinal);
                Assert.Equal(Kinds(preview), Kinds(await DeployAsync(cluster)));
            }
        );

    [LongTheory]
    [InlineData(InMemoryRun.Manifest)]
    [InlineData(Registry)]
    [InlineData(Hub)]
    public void A_rebuild_deploys_changed_images_under_new_names_that_later_commands_keep_until_a_rollback(string manifest) =>
        Run(
            static async (cluster, images) =>
            {
                await UpAsync(cluster);
                string[] original = Deployed(cluster);
                images.Versions["patroni"] = "2";

                Assert.Contains("patroni: libssl 1 -> 2", (await DeployAsync(cluster, "--rebuild")).Said, StringComparison.Ordinal);
                string[] updated = Deployed(cluster);
                Assert.Matches("patroni:.*-pg17-r[0-9a-f]{12}$", Assert.Single(updated.Except(original)));
                Assert.DoesNotContain(images.Images.Keys, static k => k.Image.Contains("rebuild", StringComparison.Ordinal));

                Assert.Empty(Kinds(await DeployAsync(cluster)));
                Assert.Equal(["rebuild-images"], Kinds(await DeployAsync(cluster, "--rebuild")));
                await OperationCase.RunAsync(cluster, "certs renew");
                Assert.Equal(updated, Deployed(cluster));

                await DeployAsync(cluster, "--rollback");
                Assert.Empty(Kinds(await DeployAsync(cluster)));
                Assert.Equal(original, Deployed(cluster));
            },
            manifest
        );

    [Fact]
    public void A_failed_rebuild_keeps_that_image_and_deploys_the_others() =>
        Run(
            static async (cluster, images) =>
            {
                await UpAsync(cluster);
                images.Versions["patroni"] = "2";
                await DeployAsync(cluster, "--rebuild");
                string[] before = Deployed(cluster);
                images.Versions["patroni"] = images.Versions["haproxy"] = "3";
                images.FailureOf = Failing("docker build", "no mirror");
                await cluster.RefusesAsync(ExitCode.Failed, "no mirror", DeployCommand.Definition, "--yes", "--rebuild");
                images.FailureOf = Failing("docker build.*patroni", "no package");

                await cluster.RefusesAsync(
                    ExitCode.Failed,
                    "could not be rebuilt: patroni.",
                    DeployCommand.Definition,
                    "--yes",
                    "--rebuild"
                );

                Assert.Matches("haproxy:.*-r[0-9a-f]{12}$", Assert.Single(Deployed(cluster).Except(before)));
                images.FailureOf = Failing("no such command", "");
                await DeployAsync(cluster, "--rebuild");
                Assert.Equal(2, Deployed(cluster).Except(before).Count());
            }
        );

    [Theory]
    [InlineData("echo part; echo connection lost >&2; exit 255", "^connection lost$")]
    [InlineData("yes Welcome | head -c 1000000", "is not an image archive")]
    [InlineData("head -c 1024 /dev/zero", "is not an image archive")]
    public async Task A_broken_export_reports_its_cause(string source, string cause)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "the test runs Unix programs");
        using ImageArchive archive = new();

        DeployException failure = await Assert.ThrowsAsync<DeployException>(() =>
            new LocalPrograms().ReadAsync(new("sh", ["-c", source]), archive.Read, TestContext.Current.CancellationToken)
        );

        Assert.Matches(cause, failure.Message);
    }

    [Fact]
    public async Task A_copy_to_a_stalled_host_can_be_canceled()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "the test runs Unix programs");
        using CancellationTokenSource interrupt = new();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            new LocalPrograms().WriteAsync(
                new("tail", ["-f", "/dev/null"]),
                input =>
                {
                    interrupt.CancelAfter(50);
                    input.Write(new byte[1 << 22]);
                },
                interrupt.Token
            )
        );
    }

    internal static void Run(Func<InMemoryCluster, InMemoryImages, Task> test, string manifest = InMemoryRun.Manifest) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = new(clock, "a", "b", "c", "d", "e");
            InMemoryImages images = new(cluster);
            cluster.Engines = new(images, InMemoryImages.Manager, cluster.Swarm.Nodes[0].ID);
            cluster.Open(manifest).Dispose();
            await test(cluster, images);
        });

    internal static Func<string, string?> Failing(string pattern, string error) => call => Regex.IsMatch(call, pattern) ? error : null;

    internal static Task<CommandAnswer> SetupAsync(InMemoryCluster cluster) => cluster.RunAsync(SetupCommand.Definition, "--yes");

    internal static Task<DeployException> RefusesAsync(InMemoryCluster cluster, string words) =>
        cluster.RefusesAsync(ExitCode.PreconditionMissing, words, SetupCommand.Definition, "--yes");

    internal static Task<CommandAnswer> DeployAsync(InMemoryCluster cluster, params string[] options) =>
        cluster.RunAsync(DeployCommand.Definition, ["--yes", .. options]);

    internal static async Task UpAsync(InMemoryCluster cluster)
    {
        await SetupAsync(cluster);
        await DeployAsync(cluster);
    }

    private static IEnumerable<string?> Kinds(CommandAnswer answer) =>
        answer.Json.GetProperty("steps").EnumerateArray().Select(static s => s.GetProperty("kind").GetString());

    internal static string[] Deployed(InMemoryCluster cluster) =>
        [.. cluster.Swarm.Services.Select(static s => s.Spec!.TaskTemplate!.ContainerSpec!.Image!.Split('@')[0]).Distinct().Order()];
}
