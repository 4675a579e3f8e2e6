using System.Collections.Concurrent;
using Xunit.v3;

[assembly: Xunit.AssemblyFixture(typeof(HAPostgres.TimeLimit))]

namespace HAPostgres;

/// <summary>Cancels a test that exceeds the limit. A thread cannot be aborted, so the process exits if the test still runs.</summary>
internal sealed class TimeLimit : INotifyTestLifecycleAsync
{
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(LongTests.Wanted ? 180 : 30);
    private static readonly TimeSpan s_cleanup = TimeSpan.FromMinutes(2);

    private readonly ConcurrentDictionary<IXunitTest, (TaskCompletionSource Finished, Task Watch)> _running = new();

    public ValueTask OnTestStartingAsync(IXunitTest test)
    {
        TaskCompletionSource finished = new();
        _running[test] = (finished, WatchAsync(test.TestDisplayName, Xunit.TestContext.Current, finished.Task));
        return default;
    }

    public async ValueTask OnTestFinishedAsync(IXunitTest test)
    {
        if (!_running.TryRemove(test, out var running))
            return;
        running.Finished.SetResult();
        await running.Watch;
    }

    private static async Task WatchAsync(string name, Xunit.ITestContext context, Task finished)
    {
        await finished.WaitAsync(s_limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (finished.IsCompleted)
            return;
        string message = $"{name} failed to finish within its time limit of {s_limit}.";
        using Timer exit = new(_ => Environment.FailFast(message), null, s_cleanup, Timeout.InfiniteTimeSpan);
        context.CancelCurrentTest();
        await finished;
        throw new TimeoutException(message);
    }
}
