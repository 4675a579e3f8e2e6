using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Repositories;

namespace HAPostgres.Runtime.Backups;

/// <summary>The WAL that the cluster has archived which this one follows.</summary>
internal static class UpstreamArchive
{
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(1);

    /// <returns>Where its newest file begins.</returns>
    /// <exception cref="DeployException">The repository does not answer, or holds no WAL.</exception>
    public static async Task<WalPosition> ReadAsync(CommandContext context, UpstreamRepository upstream, CancellationToken cancel)
    {
        var result = await new RepositoryJob(context, upstream.Source).RunAsync(new Request(upstream.Stanza), s_limit, cancel);
        Response end = result.Need(
            $"Could not read WAL from the repository of {upstream.Stanza}",
            $"Run 'logs {upstream.Source.Name}' for details."
        );
        return Position(end.System, new ArchivedWal("", end.Newest, end.Newest), TimelineHistory.Of(end.Timeline, end.Past));
    }

    /// <param name="newest">The newest file of the newest timeline that has one.</param>
    /// <param name="history">Of the newest timeline, which may have no file yet.</param>
    internal static WalPosition Position(string system, ArchivedWal newest, TimelineHistory history)
    {
        // What was written to a timeline after the next one left it does not count.
        long end = history.Past.Where(p => p.Timeline == newest.Timeline).Select(static p => p.End).DefaultIfEmpty(long.MaxValue).First();
        return new WalPosition(false, system, history, Math.Min(newest.LastBegins, end), "");
    }

    [AgentJob("upstream-archive", "backup.catalog.archive_end", Reads = true)]
    internal sealed record Request(string Stanza) : IAgentRequest<Response>;

    internal sealed record Response(string System, string Newest, long Timeline, SortedDictionary<long, long> Past);
}
