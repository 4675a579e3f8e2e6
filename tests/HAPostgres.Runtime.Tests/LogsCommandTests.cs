using System.Net;
using Docker.DotNet;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary><c>logs</c> of services on several hosts, of a swarm in memory.</summary>
public class LogsCommandTests
{
    [Fact]
    public void Lines_of_all_services_are_in_the_order_of_time() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await LoggedAsync(clock);
            Assert.Equal(
                [
                    "patroni-a: lost the lock",
                    "etcd-a: slow fdatasync",
                    "patroni-b: promoted",
                    "  to leader",
                    "patroni-a: following patroni-b",
                ],
                await TextsAsync(cluster)
            );
        });

    [Theory]
    [InlineData("patroni-b", "patroni-b: promoted|  to leader")]
    [InlineData("--grep=lock|leader$", "patroni-a: lost the lock|  to leader")]
    [InlineData("--grep=^2026", "")] // The time is no part of the text.
    public void A_service_or_an_expression_leaves_others_out(string argument, string expected) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await LoggedAsync(clock);
            Assert.Equal(expected, string.Join('|', await TextsAsync(cluster, argument)));
        });

    [Fact]
    public void A_log_that_cannot_be_had_is_a_failure() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await LoggedAsync(clock);
            cluster.Swarm.LogsAreAway = static () => true;
            await cluster.RefusesAsync(ExitCode.Failed, "could not get the logs", LogsCommand.Definition);
        });

    [Fact]
    public void A_missing_log_of_an_existing_task_is_a_failure() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await LoggedAsync(clock);
            cluster.Swarm.LogsAreAway = static () => throw new DockerApiException(HttpStatusCode.NotFound, "page not found");
            await cluster.RefusesAsync(ExitCode.Failed, "HTTP 404", LogsCommand.Definition);
        });

    [Fact]
    public void A_task_that_is_removed_after_the_listing_is_skipped() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await LoggedAsync(clock);
            cluster.Swarm.LogsAreAway = () =>
            {
                cluster.Swarm.RemoveService("orders_patroni-b");
                return false;
            };
            Assert.Empty(await TextsAsync(cluster, "patroni-b"));
        });

    [Fact]
    public void What_has_no_end_is_no_document() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await LoggedAsync(clock);
            await cluster.RefusesAsync(ExitCode.BadUsage, "--follow", LogsCommand.Definition, "--follow");
        });

    private static async Task<InMemoryCluster> LoggedAsync(VirtualTime clock)
    {
        InMemoryCluster cluster = await CommandRun.UpAsync(clock);
        cluster.Swarm.Log(
            "orders_patroni-a",
            "2026-01-01T00:00:01.000000000Z task=1 patroni-a: lost the lock\n2026-01-01T00:00:04.000000000Z task=1 patroni-a: following "
                + "patroni-b\n"
        );
        cluster.Swarm.Log(
            "orders_patroni-b",
            "2026-01-01T00:00:02.000000010Z task=2 patroni-b: promoted\r\n2026-01-01T00:00:02.000000010Z task=2   to leader"
        );
        cluster.Swarm.Log("orders_etcd-a", "2026-01-01T00:00:02.000000009Z task=3 etcd-a: slow fdatasync\n");
        return cluster;
    }

    private static async Task<IEnumerable<string?>> TextsAsync(InMemoryCluster cluster, params string[] arguments) =>
        (await cluster.RunAsync(LogsCommand.Definition, arguments))
            .Json.EnumerateArray()
            .Select(static l => l.GetProperty("text").GetString());
}
