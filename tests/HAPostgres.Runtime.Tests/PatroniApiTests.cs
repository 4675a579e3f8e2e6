using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Patroni;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class PatroniApiTests
{
    [Fact]
    public void A_change_that_was_not_sent_is_sent_from_the_node_of_a_member() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            PauseAndFailUnplacedJobs(cluster, PatroniApi.NotSent);

            await cluster.RunAsync(ResumeCommand.Definition);

            Assert.False(cluster.Patroni.Paused);
        });

    [Fact]
    public void A_change_with_an_unknown_outcome_is_not_repeated() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            PauseAndFailUnplacedJobs(cluster, "failed");

            await cluster.RefusesAsync(ExitCode.Failed, "network error", ResumeCommand.Definition);

            Assert.True(cluster.Patroni.Paused);
        });

    [Theory]
    [InlineData("https.Unreachable", PatroniApi.NotSent)]
    [InlineData("TimeoutError", "failed")]
    public async Task A_request_counts_as_not_sent_only_if_every_connection_failed(string firstError, string code)
    {
        string setup = $"""
            from unittest import mock
            from hapg_agent.common import https, patroni
            patroni.Api.send = mock.Mock(side_effect=[{firstError}('first'), https.Unreachable('second')])
            """;

        var result = await LocalAgent.RunAsync(new PatroniApi.Request(["a", "b"], Each: false, "PATCH", "/config", "{}", 5), setup);

        Assert.Equal((code, "first; second"), (result.Code, result.Error));
    }

    private static void PauseAndFailUnplacedJobs(InMemoryCluster cluster, string code)
    {
        cluster.Patroni.Paused = true;
        Func<JobRequest, JobAnswer> answer = cluster.Swarm.RunJob;
        cluster.Swarm.RunJob = job =>
            job is { NodeId: null, Request: PatroniApi.Request } ? JobAnswer.Failure("network error", code) : answer(job);
    }
}
