using System.Text.Json;
using Docker.DotNet.Models;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Status;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>The status page as a service of the stack, and what it tells Prometheus.</summary>
public class StatusServiceTests
{
    private const string Done = "hapostgres_deployment_done";
    private const string Settings = "hapostgres_drifted_services{in=\"settings\"}";
    private const string Secrets = "hapostgres_drifted_services{in=\"secrets\"}";

    [Fact]
    public void It_comes_and_goes_without_a_restart_of_a_member_or_a_question_about_data() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.WithPrometheus, "a", "b", "c");
            await cluster.SetupAsync(InMemoryRun.WithPages);
            await cluster.DeployAsync(InMemoryRun.WithPages);
            Assert.Equal((3, 1), (cluster.Swarm.RunningTasks("orders_status").Count, cluster.Swarm.RunningTasks("orders_grafana").Count));
            Assert.Equal(3, cluster.Swarm.RunningTasks("orders_status-collector").Count);

            await cluster.DeployAsync(InMemoryRun.WithPrometheus);

            Assert.DoesNotContain(cluster.Swarm.Services, static s =>
                s.Spec!.Name is "orders_status" or "orders_status-collector" or "orders_grafana"
            );
            Assert.Equal(3, cluster.Patroni.Starts.Count);
        });

    [Fact]
    public void Without_a_manager_that_has_a_proxy_nothing_is_deployed() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = new(clock, "a", "b", "c", "manager");
            await cluster.SetupAsync(InMemoryRun.WithPages);
            foreach (NodeListResponse worker in cluster.Swarm.Nodes.Take(3))
                (worker.Spec!.Role, worker.ManagerStatus) = ("worker", null);

            DeployException refused = await Assert.ThrowsAsync<DeployException>(() => cluster.DeployAsync(InMemoryRun.WithPages));

            Assert.Contains("(a, b, c) is a manager", refused.Message, StringComparison.Ordinal);
            Assert.Empty(cluster.Swarm.Services);
        });

    [Fact]
    public void A_change_by_hand_is_drift_until_a_deployment_has_undone_it() =>
        VirtualTime.Run(static async clock =>
        {
            long before = clock.GetUtcNow().ToUnixTimeSeconds();
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.WithPages, "a", "b", "c");
            Dictionary<string, long> series = await ReadAsync(cluster);
            Assert.InRange(series["hapostgres_deployment_start_time_seconds"], before, clock.GetUtcNow().ToUnixTimeSeconds());
            Assert.Equal((1, 0, 0), (series[Done], series[Settings], series[Secrets]));

            await ChangeAsync("orders_pgbouncer", static c => c.Env = [.. c.Env ?? [], "A=1", "B=2"]);
            await ChangeAsync("orders_haproxy", static c => c.Env = ["A=1"]);
            await ChangeAsync("orders_metrics", static c => c.Secrets!.RemoveAt(0));
            series = await ReadAsync(cluster);
            Assert.Equal((1, 2, 1), (series[Done], series[Settings], series[Secrets]));

            await cluster.DeployAsync(InMemoryRun.WithPages);
            series = await ReadAsync(cluster);
            Assert.Equal((1, 0, 0), (series[Done], series[Settings], series[Secrets]));

            async Task ChangeAsync(string service, Action<ContainerSpec> change)
            {
                using CommandContext context = cluster.Open(cluster.Manifest);
                await context.Swarm.UpdateServiceAsync(
                    service,
                    spec =>
                    {
                        change(spec.TaskTemplate!.ContainerSpec!);
                        return spec;
                    },
                    CancellationToken.None
                );
            }
        });

    [Fact]
    public void What_an_unfinished_deployment_has_changed_is_no_drift() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c");
            await cluster.InterruptAsync(InMemoryRun.RestartsTasks, "update orders_patroni-c");

            Dictionary<string, long> series = await ReadAsync(cluster);

            Assert.Equal(0, series[Done]);
            Assert.DoesNotContain(Settings, series);
        });

    [Fact]
    public void What_no_manager_tells_has_no_series() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.WithPages, "a", "b", "c");
            using CommandContext context = cluster.Open(cluster.Manifest);
            using CancellationTokenSource end = new();
            string file = Path.GetTempFileName();
            Task kept = DeploymentMetrics.KeepAsync(context, file, end.Token);
            Assert.Contains($"{Done} 1", File.ReadAllLines(file));

            cluster.Swarm.ManagerAnswers = false;
            await clock.PassAsync(TimeSpan.FromMinutes(2));

            Assert.Empty(File.ReadAllLines(file));
            end.Cancel();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => kept);
            File.Delete(file);
        });

    [Fact]
    public void Security_updates_that_cannot_be_read_do_not_look_like_none() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.WithPages, "a", "b", "c");
            using CommandContext context = cluster.Open(cluster.Manifest);
            await new StoredList<int>(context, "updates").ChangeAsync(static _ => [1], CancellationToken.None);

            DeployException unread = await Assert.ThrowsAsync<DeployException>(() => ReadAsync(cluster));

            Assert.StartsWith("The security updates could not be read", unread.Message, StringComparison.Ordinal);
        });

    [Fact]
    public void An_unfinished_operation_is_reported_with_its_start_time() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.WithPages, "a", "b", "c");
            using CommandContext context = cluster.Open(cluster.Manifest);
            var started = DateTimeOffset.FromUnixTimeSeconds(1000);
            UnfinishedOperation import = new(OperationKind.Import, "", "", started, "", JsonSerializer.SerializeToElement(0));
            await UnfinishedOperation.Journal(context).ChangeAsync(all => all.Append(import), CancellationToken.None);

            var series = Assert.Single(await ReadAsync(cluster), static s => s.Key.Contains("operation", StringComparison.Ordinal));

            Assert.Equal(("hapostgres_operation_start_time_seconds{operation=\"import\"}", 1000), (series.Key, series.Value));
        });

    private static async Task<Dictionary<string, long>> ReadAsync(InMemoryCluster cluster)
    {
        using CommandContext context = cluster.Open(cluster.Manifest);
        return (await DeploymentMetrics.ReadAsync(context, CancellationToken.None))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Where(static l => l[0] != '#')
            .Select(static l => l.Split(' '))
            .ToDictionary(static l => l[0], static l => long.Parse(l[1], System.Globalization.CultureInfo.InvariantCulture));
    }
}
