using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class AgentContractTests
{
    private const string Manifest = """
        { "name": "orders", "hosts": ["a", "b", "c"], "postgres": { "databases": ["app"] },
          "backup": { "repositories": [{ "host": "c" }] } }
        """;

    [Fact]
    public void The_in_memory_swarm_passes_the_contract_cases() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, Manifest, "a", "b", "c");
            using CommandContext context = cluster.Open(Manifest);

            IReadOnlyList<string> violations = await new AgentContract(context, CancellationToken.None).RunAsync();

            Assert.True(violations.Count == 0, string.Join('\n', violations));
        });
}
