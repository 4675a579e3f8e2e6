using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Status.Page;

namespace HAPostgres.Runtime.Commands;

/// <summary>Serves the status page until Ctrl-C.</summary>
internal static class ServeCommand
{
    public static Task<ExitCode> RunAsync(CommandContext context, int port, CancellationToken cancel)
    {
        // Without what it logs in with it would show nothing but gaps.
        _ = context.Observer;
        StatusFeed feed = new(context);
        return Wait.UntilCancelledAsync(
            async () =>
            {
                using StatusServer server = new(feed, context.Report, port);
                context.Report.Good("status", $"{server.Address} shows {context.Topology.Name} until Ctrl-C");
                await FirstAsync(cancel, feed.WatchAsync, feed.ExamineAsync, server.RunAsync);
            },
            cancel
        );
    }

    /// <summary>Runs what has no end of its own. Where one fails, the others are ended, and it is thrown on.</summary>
    private static async Task FirstAsync(CancellationToken cancel, params Func<CancellationToken, Task>[] endless)
    {
        using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        Task[] all = [.. endless.Select(run => run(end.Token))];
        try
        {
            await await Task.WhenAny(all);
        }
        finally
        {
            await end.CancelAsync();
            await ((Task)Task.WhenAll(all)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
