namespace HAPostgres.Runtime;

/// <summary>Waits with an end, by a clock that tests advance.</summary>
internal static class Wait
{
    /// <param name="eager">Polls more often during the first seconds.</param>
    /// <returns>Whether the condition came true before the limit.</returns>
    public static async Task<bool> UntilAsync(
        TimeProvider clock,
        TimeSpan limit,
        Func<Task<bool>> condition,
        CancellationToken cancel,
        bool eager = false
    )
    {
        long begin = clock.GetTimestamp();
        while (!await condition())
        {
            TimeSpan elapsed = clock.GetElapsedTime(begin);
            if (elapsed > limit)
                return false;
            await Task.Delay(TimeSpan.FromMilliseconds(eager && elapsed.TotalSeconds < 6 ? 125 : 500), clock, cancel);
        }
        return true;
    }

    /// <summary>Runs a display that has no other end than Ctrl-C.</summary>
    public static async Task<ExitCode> UntilCancelledAsync(Func<Task> show, CancellationToken cancel)
    {
        try
        {
            await show();
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            // The ordinary end.
        }
        return ExitCode.Success;
    }

    /// <summary>Runs all until the first one ends, and ends the others. Where it has failed, that is thrown on.</summary>
    public static async Task FirstAsync(CancellationToken cancel, params Func<CancellationToken, Task>[] works)
    {
        using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        Task[] all = [.. works.Select(run => run(end.Token))];
        try
        {
            await await Task.WhenAny(all);
        }
        finally
        {
            end.Cancel();
            await CompletionAsync(Task.WhenAll(all));
        }
    }

    /// <summary>Waits for a task and ignores its outcome. Unlike SuppressThrowing alone, it stays on the simulator's thread.</summary>
    public static async Task CompletionAsync(Task task) =>
        await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
}
