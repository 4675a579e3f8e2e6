using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary><c>restart --poolers</c>, and the deployments that need it.</summary>
public class PoolerRestartTests
{
    [Fact]
    public void Every_pooler_is_new_at_its_end_and_nothing_else() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            string[] before = [.. cluster.Swarm.RunningTasks("orders_pgbouncer")];

            await cluster.RunAsync(RestartCommand.Definition, "--poolers", "--yes");

            Assert.Equal(3, cluster.Swarm.RunningTasks("orders_pgbouncer").Except(before).Count());
            Assert.Equal(CommandRun.Members, cluster.Patroni.Starts.Order());
            Assert.Equal(("", ""), await cluster.PlanAndDeployAsync(InMemoryRun.Manifest, new()));
        });

    [Theory]
    [InlineData("patroni-a --yes", ExitCode.BadUsage)]
    [InlineData("--role replica --yes", ExitCode.BadUsage)]
    [InlineData("--pending --yes", ExitCode.BadUsage)]
    [InlineData("--in-place --yes", ExitCode.BadUsage)]
    [InlineData("--verbose", ExitCode.NotConfirmed)]
    public void Nothing_restarts_unasked(string more, ExitCode code) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            string[] before = [.. cluster.Swarm.RunningTasks("orders_pgbouncer")];

            await cluster.RefusesAsync(code, "poolers", RestartCommand.Definition, ["--poolers", .. more.Split(' ')]);

            Assert.Equal(before, cluster.Swarm.RunningTasks("orders_pgbouncer"));
        });

    [Theory]
    [InlineData("transaction", """{ "name": "app", "sqlFiles": ["a.sql"] }""", true)]
    [InlineData("session", """{ "name": "app", "sqlFiles": ["a.sql"] }""", false)]
    [InlineData("session", """{ "name": "app", "settings": { "search_path": "sales" } }""", false)]
    [InlineData("transaction", """ "app", { "name": "later", "sqlFiles": ["a.sql"] }""", false)]
    [InlineData("transaction", """{ "name": "app", "schemas": ["sales"] }""", false)]
    public void Deploy_restarts_the_poolers_if_their_prepared_statements_may_be_outdated(string mode, string databases, bool restarts) =>
        VirtualTime.Run(async clock =>
        {
            string common = $$""" "name": "orders", "hosts": ["a", "b", "c"], "pgbouncer": { "poolMode": "{{mode}}" } """;
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, $$"""{ {{common}} }""");
            await cluster.SetupAsync($$"""{ {{common}}, "postgres": { "databases": [{{databases}}] } }""");
            string[] before = [.. cluster.Swarm.RunningTasks("orders_pgbouncer")];

            CommandAnswer answer = await cluster.RunAsync(DeployCommand.Definition, "--yes");

            Assert.Equal(restarts ? 3 : 0, cluster.Swarm.RunningTasks("orders_pgbouncer").Except(before).Count());
            Assert.DoesNotContain("'restart --poolers'", answer.Said, StringComparison.Ordinal);
        });
}
