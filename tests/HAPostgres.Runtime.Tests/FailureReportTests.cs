using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Output;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public sealed class FailureReportTests
{
    [Fact]
    public async Task A_command_returns_its_task_before_it_works_so_that_a_signal_waits_for_its_cleanup()
    {
        CancellationToken cancel = TestContext.Current.CancellationToken;
        using StringWriter output = new();
        using ManualResetEventSlim returned = new();

        Task<int> command = FailureReport.GuardAsync(
            "status",
            new Reporter(json: false, output, output, redirected: true),
            verbose: false,
            () => Task.FromResult(returned.Wait(TimeSpan.FromMinutes(1), cancel) ? ExitCode.Success : ExitCode.Failed),
            cancel
        );
        returned.Set();

        Assert.Equal((int)ExitCode.Success, await command);
    }
}
