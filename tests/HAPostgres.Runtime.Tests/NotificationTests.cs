using System.Text.Json;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Workflows;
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

            await Deploy("webhook+https://hooks.example/third");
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

    [Theory]
    [InlineData(false, 9093)]
    [InlineData(true, TestNotification.HeartbeatPort)]
    public void Doctor_tests_the_deployed_heartbeat_and_reports_each_failure(bool isCustom, int port) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, InMemoryRun.WithPrometheus);
            if (isCustom)
            {
                using CommandContext context = cluster.Open(cluster.Manifest);
                await context.Swarm.Api.Secrets.CreateAsync(new() { Name = "on-call", Data = [1] });
                cluster.Open(cluster.Manifest[..^1] + """, "secrets": { "names": { "alertmanager.yml": "on-call" } } }""").Dispose();
                await RunAsync(cluster, "deploy");
            }
            JobAnswer alert = Accepted("webhook");
            JobAnswer heartbeat = JobAnswer.Done;
            Func<JobRequest, JobAnswer> others = cluster.Swarm.RunJob;
            cluster.Swarm.RunJob = job =>
                job.Request switch
                {
                    TestNotification.Request => alert,
                    TestNotification.HeartbeatRequest request when request.Address.EndsWith($":{port}", StringComparison.Ordinal) =>
                        heartbeat,
                    _ => others(job),
                };

            using (CommandContext context = cluster.Open(cluster.Manifest))
                context.ReadEnv().Set(new Dictionary<string, string?> { ["HAPOSTGRES_HEARTBEAT_URL"] = "https://monitor.example/token" });
            Assert.Matches("(?s)HEARTBEAT_URL is not tested.*no URL is deployed", await Notify());
            await RunAsync(cluster, "deploy");
            string said = await Notify();
            Assert.Contains("heartbeat URL accepted", said, StringComparison.Ordinal);
            Assert.DoesNotMatch("not tested|token|Teams", said);

            alert = Accepted("msteamsv2");
            Assert.Contains("Check that the message is in the channel", await Notify(), StringComparison.Ordinal);
            heartbeat = JobAnswer.Failure("rejected");
            await Refused(cluster, "doctor --notify", "The heartbeat was not confirmed: rejected");
            alert = JobAnswer.Failure("timeout");
            await Refused(cluster, "doctor --notify", "timeout. The heartbeat was not confirmed");
            (alert, heartbeat) = (Accepted("msteams"), JobAnswer.Done);
            if (!isCustom)
                await Refused(cluster, "doctor --notify", "retired Teams connector");

            async Task<string> Notify() => (await RunAsync(cluster, "doctor --notify")).Said;

            static JobAnswer Accepted(string integration) =>
                JobAnswer.Of(new TestNotification.Destination[] { new("alerts", integration) });
        });
}
