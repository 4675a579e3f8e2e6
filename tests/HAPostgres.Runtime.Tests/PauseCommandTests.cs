using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class PauseCommandTests
{
    [Theory, InlineData(true, false), InlineData(false, true), InlineData(true, true)]
    public void It_ends_once_every_member_goes_by_it(bool pause, bool wasPaused) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Patroni.Paused = wasPaused;
            cluster.Patroni.Unaware.Add("patroni-c");

            Task<CommandAnswer> command = cluster.RunAsync(pause ? PauseCommand.Definition : ResumeCommand.Definition, "--yes");
            await clock.PassAsync(TimeSpan.FromSeconds(15));
            Assert.Equal((pause, false), (cluster.Patroni.Paused, command.IsCompleted));
            cluster.Patroni.Unaware.Clear();

            Assert.DoesNotContain("not confirmed", (await command).Said, StringComparison.Ordinal);
        });

    [Fact]
    public void Members_that_do_not_answer_or_do_not_learn_of_it_are_named() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Patroni.Silent.Add("patroni-b");
            cluster.Patroni.Unaware.Add("patroni-c");

            CommandAnswer answer = await cluster.RunAsync(PauseCommand.Definition, "--yes");

            Assert.Equal(ExitCode.Success, answer.ExitCode);
            Assert.Contains("not confirmed by patroni-b: no response", answer.Said, StringComparison.Ordinal);
            Assert.Contains("not confirmed by patroni-c: it has not read", answer.Said, StringComparison.Ordinal);
        });
}
