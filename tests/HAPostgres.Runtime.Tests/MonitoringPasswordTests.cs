using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Workflows.Setup;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>The passwords for metrics and for Prometheus reach a running cluster without <c>setup</c>.</summary>
public class MonitoringPasswordTests
{
    private const string Variable = "HAPOSTGRES_METRICS_PASSWORD";

    [Fact]
    public void Deploy_creates_the_metrics_password_and_rotation_changes_it() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c");

            await cluster.DeployAsync(InMemoryRun.Monitored);
            string? created = Stored(cluster);
            Assert.Equal(created, Mounted(cluster));

            await cluster.RunAsync(SecretsCommand.Definition, "rotate", "metrics_password", "--yes");
            Assert.NotEqual(created, Stored(cluster));
            Assert.Equal(Stored(cluster), Mounted(cluster));
        });

    [Fact]
    public void Without_an_env_file_the_passwords_are_created_in_the_swarm_only() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c");
            using CommandContext context = cluster.Open(InMemoryRun.WithPrometheus);
            File.Delete(context.Secrets.EnvPath);

            await MonitoringPasswords.CreateMissingAsync(context, CancellationToken.None);

            Assert.Contains("secret orders_metrics_password_v1", cluster.Swarm.Names);
            Assert.Contains("secret orders_prometheus_password_v1", cluster.Swarm.Names);
            Assert.False(File.Exists(context.Secrets.EnvPath));
        });

    private static string? Stored(InMemoryCluster cluster)
    {
        using CommandContext context = cluster.Open(cluster.Manifest);
        return context.Secrets.ReadEnv()[Variable];
    }

    private static string Mounted(InMemoryCluster cluster) =>
        cluster.Swarm.Objects.MountedBy(
            cluster.Swarm.Services.Single(static s => s.Spec!.Name == "orders_haproxy").Spec!.TaskTemplate!.ContainerSpec!
        )["metrics_password"];
}
