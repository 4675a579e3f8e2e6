using System.Text.Json;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using Xunit;
using static HAPostgres.Runtime.Tests.OperationCase;

namespace HAPostgres.Runtime.Tests;

public class NotificationTests
{
    [Fact]
    public void A_url_is_deployed_kept_replaced_rolled_back_and_removed() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, InMemoryRun.WithPrometheus);
            Assert.Contains("alerts-unsent", await Doctor(), StringComparison.Ordinal);
            foreach (string invalid in (string[])["hooks.example/token", "ftp://token", "https://a/token b"])
            {
                DeployException failure = await Assert.ThrowsAsync<DeployException>(() => Deploy(invalid));
                Assert.DoesNotContain("token", failure.Message + failure.Remedy, StringComparison.Ordinal);
            }

            string said = await Deploy("https://hooks.example/token?a=1&b=2");
            Assert.DoesNotContain("token", said + JsonSerializer.Serialize(cluster.Swarm.Services), StringComparison.Ordinal);
            Assert.DoesNotMatch("alerts-unsent|secret-unused", await Doctor());
            Assert.Matches("(?s)deployed URL is kept.*no changes", await Deploy(null));
            await RunAsync(cluster, "certs renew prometheus");
            await Deploy("slack+https://chat.example/second");
            Assert.Equal("slack+https://chat.example/second", Mounted());
            await RunAsync(cluster, "deploy --rollback");
            Assert.Equal("https://hooks.example/token?a=1&b=2", Mounted());

            await Deploy("https://hooks.example/third");
            await Deploy("off");
            Assert.Null(Mounted());
            Assert.Equal(2, cluster.Swarm.Names.Count(static n => n.Contains("alert_url", StringComparison.Ordinal)));

            async Task<string> Doctor() => $"{(await RunAsync(cluster, "doctor")).Json}";

            string? Mounted() =>
                cluster
                    .Swarm.Objects.MountedBy(cluster.Swarm.Inspect("orders_prometheus").Spec!.TaskTemplate!.ContainerSpec!)
                    .GetValueOrDefault("alert_url");

            async Task<string> Deploy(string? url)
            {
                using (CommandContext context = cluster.Open(cluster.Manifest))
                    context.ReadEnv().Set(new Dictionary<string, string?> { ["HAPOSTGRES_ALERT_URL"] = url });
                return (await RunAsync(cluster, "deploy")).Said;
            }
        });
}
