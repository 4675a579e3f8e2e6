using System.Diagnostics;
using System.Runtime.ExceptionServices;

namespace HAPostgres.Client;

/// <summary>Exponential backoff with a time limit that starts at the first failure.</summary>
internal sealed class Retries(TimeSpan maxWait, Log log)
{
    private static readonly TimeSpan s_shortest = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan s_longest = TimeSpan.FromSeconds(1);

    /// <summary>Most failovers end within this time. The pauses stay short during it, because they add to the downtime.</summary>
    private static readonly TimeSpan s_failover = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_longestInFailover = TimeSpan.FromMilliseconds(150);

    private long? _firstFailure;
    private TimeSpan _pause = s_shortest;

    /// <returns>The delay before the next attempt, or null if the time limit has passed.</returns>
    public TimeSpan? Next(Exception error)
    {
        TimeSpan elapsed = Stopwatch.GetElapsedTime(_firstFailure ??= Stopwatch.GetTimestamp());
        if (elapsed >= maxWait)
        {
            // An enclosing retry loop must not start the wait again.
            Failures.MarkFinal(error);
            return null;
        }
        log.Retry(error, isFirst: _pause == s_shortest);
        TimeSpan next = _pause * (0.5 + Random.Shared.NextDouble());
        TimeSpan longest = elapsed < s_failover && !Failures.IsOfRunningLeader(error) ? s_longestInFailover : s_longest;
        _pause = _pause * 2 < longest ? _pause * 2 : longest;
        return next;
    }

    /// <summary>Waits for the next attempt, or throws the error if the time limit has passed.</summary>
    public Task WaitAsync(Exception error, bool async, CancellationToken cancel)
    {
        TimeSpan? pause = Next(error);
        if (pause is null)
            ExceptionDispatchInfo.Throw(error);
        return Execution.DelayAsync(pause.Value, async, cancel);
    }
}
