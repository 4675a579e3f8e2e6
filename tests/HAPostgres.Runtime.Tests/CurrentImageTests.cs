using HAPostgres.InMemory;
using HAPostgres.Runtime.Workflows;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>Commands on a cluster that another version has deployed. <c>images.tag</c> stands in for the version.</summary>
public class CurrentImageTests
{
    private const string Outdated = "requires the image of this version";
    private const string Custom = """ "patroni": { "image": "127.0.0.1:1/custom/patroni:1-pg17" }, """;

    [Fact]
    public void A_command_that_needs_the_current_image_works_after_the_deployment_that_it_recommends() =>
        VirtualTime.Run(static async clock =>
        {
            string[] lines = ["restore --verify", "doctor --notify", "secrets rotate pgbouncer_password"];
            using InMemoryCluster cluster = await UpAsync(clock, Manifest("1"));
            cluster.Open(Manifest("2")).Dispose();

            foreach (string line in lines)
            {
                DeployException refused = await Assert.ThrowsAsync<DeployException>(() => cluster.RunAsync(line));
                Assert.StartsWith("Run 'deploy' first", refused.Remedy, StringComparison.Ordinal);
            }
            Assert.Empty(cluster.Repository.Done);
            await cluster.RunAsync("deploy");

            foreach (string line in lines)
                Assert.Equal(ExitCode.Success, (await cluster.RunAsync(line)).ExitCode);
            await cluster.RunAsync("deploy --rollback");
            await cluster.RefusesAsync("restore --verify", Outdated);
        });

    [Fact]
    public void The_commands_for_an_incident_work_with_unqualified_images_of_an_earlier_release() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(
                clock,
                Manifest("1", """ "patroni": { "image": "hapostgres/patroni:1-pg17" }, """)
            );
            cluster.Open(Manifest("2")).Dispose();
            cluster.Swarm.FailureOf = static (service, _) =>
                service.TaskTemplate!.ContainerSpec!.Image is { } image && image.Contains(":2", StringComparison.Ordinal)
                    ? $"No such image: {image}"
                    : null;
            await cluster.RefusesAsync("restore --verify", "backup-c runs hapostgres/patroni:1-pg17");

            Assert.Empty((await cluster.RunAsync("doctor")).Problems());
            foreach (
                string line in (string[])
                    [
                        "status",
                        "backup",
                        "backup check",
                        "backups",
                        "pause",
                        "resume",
                        "reinit patroni-c --confirm patroni-c",
                        "stop --confirm orders",
                        "start",
                        "restore --confirm orders",
                    ]
            )
                Assert.Equal((line, ExitCode.Success), (line, (await cluster.RunAsync(line)).ExitCode));
        });

    [Theory]
    [InlineData("2", Custom)]
    [InlineData("1", """ "patroni": { "image": "127.0.0.1:1/custom/patroni:2-pg17" }, """)]
    public void Neither_a_new_version_with_the_same_image_nor_an_edit_of_the_manifest_prevents_a_verification(
        string version,
        string section
    ) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock, Manifest("1", Custom));
            cluster.Open(Manifest(version, section)).Dispose();

            Assert.Equal(ExitCode.Success, (await cluster.RunAsync("restore --verify")).ExitCode);
        });

    [Fact]
    public void The_update_precedes_a_major_upgrade_that_needs_a_verification() =>
        VirtualTime.Run(static async clock =>
        {
            const string Upgrade = """ "postgres": { "version": 18 }, """;
            using InMemoryCluster cluster = await UpAsync(clock, Manifest("1"));
            cluster.Open(Manifest("2", Upgrade)).Dispose();
            await cluster.RefusesAsync("restore --verify", "Set postgres.version back to 17");

            await cluster.DeployAsync(Manifest("2"));
            cluster.Open(Manifest("2", Upgrade)).Dispose();

            Assert.Equal(ExitCode.Success, (await cluster.RunAsync("restore --verify")).ExitCode);
        });

    private static string Manifest(string version, string section = "") =>
        $$"""
            { "name": "orders", "hosts": ["a", "b", "c"], "images": { "tag": "{{version}}" }, {{section}}
              "backup": { "repositories": [{ "host": "c" }] }, "monitoring": { "prometheus": "c" } }
            """;

    private static async Task<InMemoryCluster> UpAsync(TimeProvider clock, string manifest)
    {
        InMemoryCluster cluster = await CommandRun.UpAsync(clock, manifest);
        cluster.Repository.Info = BackupCluster.Info.Replace(
            "\"system-id\":1",
            "\"system-id\":7000000000000000001",
            StringComparison.Ordinal
        );
        cluster.Repository.Verified = """{"ok": true, "message": "", "recovered": "", "started": 1796032800, "ended": 1796032900}""";
        Func<JobRequest, JobAnswer> others = cluster.Swarm.RunJob;
        cluster.Swarm.RunJob = job =>
            job.Request is TestNotification.Request
                ? JobAnswer.Of(new TestNotification.Destination[] { new("alerts", "webhook") })
                : others(job);
        return cluster;
    }
}
