using System.Text.Json.Nodes;
using HAPostgres.InMemory;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>Patroni 3.0, which an earlier image may contain, reads the mode "quorum" as "off".</summary>
public class QuorumRolloutTests
{
    [Theory]
    [InlineData("true", "on")]
    [InlineData("false", "on")]
    [InlineData("\"quorum\"", "quorum")]
    public void Quorum_commit_starts_after_the_last_member_is_updated(string before, string meanwhile) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Quorum, "a", "b", "c");
            cluster.Patroni.Dynamic["synchronous_mode"] = JsonNode.Parse(before);
            cluster.Patroni.Dynamic["synchronous_mode_strict"] = false;
            List<(string, bool)> seen = [];
            cluster.Swarm.AfterChange += (call, name) =>
            {
                if (call == "update" && name.StartsWith("orders_patroni-", StringComparison.Ordinal))
                    seen.Add((cluster.Patroni.Mode, (bool)cluster.Patroni.Dynamic["synchronous_mode_strict"]!));
            };

            await cluster.DeployAsync(InMemoryRun.QuorumRestartsTasks);

            Assert.Equal(Enumerable.Repeat((meanwhile, true), 3), seen);
            Assert.Equal("quorum", cluster.Patroni.Mode);
        });

    [Fact]
    public void An_interrupted_update_changes_the_mode_when_it_is_finished() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Quorum, "a", "b", "c");
            cluster.Patroni.Dynamic["synchronous_mode"] = true;

            await cluster.InterruptAsync(InMemoryRun.QuorumRestartsTasks, after: "update orders_patroni-b");
            Assert.Equal("on", cluster.Patroni.Mode);

            await cluster.DeployAsync(InMemoryRun.QuorumRestartsTasks);
            Assert.Equal("quorum", cluster.Patroni.Mode);
        });
}
