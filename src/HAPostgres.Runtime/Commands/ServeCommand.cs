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
                using StatusServer server = new(new LivePage(feed), context.Report, port);
                context.Report.Good("status", $"{server.Address} shows the status of {context.Topology.Name}. Press Ctrl-C to stop.");
                await Wait.FirstAsync(cancel, feed.WatchAsync, feed.ExamineAsync, server.RunAsync);
            },
            cancel
        );
    }
}
