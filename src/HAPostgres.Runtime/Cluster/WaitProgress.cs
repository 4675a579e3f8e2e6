using HAPostgres.Runtime.Output;

namespace HAPostgres.Runtime.Cluster;

/// <summary>Keeps a short wait silent, and periodically reports the reason for a long wait.</summary>
internal sealed class WaitProgress(Reporter report, TimeProvider clock)
{
    private static readonly TimeSpan s_first = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(30);

    private readonly long _started = clock.GetTimestamp();
    private TimeSpan _next = s_first;

    /// <summary>Reports until <paramref name="work"/> has completed, successfully or not.</summary>
    public async Task WatchAsync(Task work, Func<string> reason)
    {
        while (await Task.WhenAny(work, Task.Delay(TimeSpan.FromSeconds(5), clock, CancellationToken.None)) != work)
            Report(reason());
    }

    /// <param name="reason">The unmet condition, or null if the wait is over.</param>
    public void Report(string? reason)
    {
        TimeSpan elapsed = clock.GetElapsedTime(_started);
        if (reason is null || elapsed < _next)
            return;
        _next = elapsed + s_interval;
        report.Line("waiting", reason);
    }
}
