using HAPostgres.InMemory;
using HAPostgres.Runtime.Rollout;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>The election reads the settings of the early release from the dynamic configuration.</summary>
public class EarlyReleaseDeployTests
{
    [Theory]
    [InlineData("5s", "5000")]
    [InlineData("0s", "0")]
    public void A_new_timeout_is_applied_without_a_restart(string timeout, string milliseconds) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Quorum, "a", "b", "c");
            List<string> changes = cluster.Record();

            (string planned, string done) = await cluster.PlanAndDeployAsync(
                $$"""{ "name": "orders", "hosts": ["a", "b", "c"], "patroni": { "leaderSilenceTimeout": "{{timeout}}" } }""",
                new DeployOptions()
            );

            Assert.Equal(milliseconds, $"{cluster.Patroni.Dynamic["hapostgres_silence"]}");
            Assert.Contains("patroni leaderSilenceTimeout (ms)", planned, StringComparison.Ordinal);
            Assert.Equal(planned, done);
            Assert.DoesNotContain(changes, static c => c.StartsWith("update orders_patroni-", StringComparison.Ordinal));
        });

    [Fact]
    public void The_local_etcd_members_follow_the_members_that_leave_and_join() =>
        VirtualTime.Run(static async clock =>
        {
            const string Changed = """
                { "name": "orders", "hosts": ["a", "b", "c", "d", "e", "f"],
                  "patroni": { "synchronousMode": "on", "members": ["a", "b", "c", "d", "f"] },
                  "etcd": { "members": ["a", "b", "d", "e", "f"] } }
                """;
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Five, "a", "b", "c", "d", "e", "f");
            await cluster.SetupAsync(Changed);

            (string planned, _) = await cluster.PlanAndDeployAsync(Changed, new DeployOptions { RemoveMembers = true });

            Assert.Equal(
                """{"patroni-a":"etcd-a","patroni-b":"etcd-b","patroni-d":"etcd-d","patroni-f":"etcd-f"}""",
                cluster.Patroni.Dynamic["hapostgres_etcd"]!.ToJsonString()
            );
            Assert.Contains("local etcd member of patroni-c", planned, StringComparison.Ordinal);
        });
}
