using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Repositories;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Backups;

/// <summary>The WAL that the cluster has archived which this one follows.</summary>
internal static class UpstreamArchive
{
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(1);

    /// <returns>Where its newest file begins.</returns>
    /// <exception cref="DeployException">The repository does not answer, or holds no WAL.</exception>
    public static async Task<WalPosition> ReadAsync(CommandContext context, UpstreamRepository upstream, CancellationToken cancel)
    {
        SwarmJobResult result = await BackupProbe.RunScriptAsync(
            context,
            upstream.Source,
            "upstream-archive",
            s_limit,
            cancel,
            ("PGBACKREST_STANZA", upstream.Stanza)
        );
        return (result is { Succeeded: true, Lines: [.., var line] } ? Parse(line) : null)
            ?? throw DeployException.Failed(
                $"Could not read WAL from the repository of {upstream.Stanza}: {BackupProbe.Shortened(result.Error)}.",
                $"Run 'logs {upstream.Source.Name}' for details."
            );
    }

    /// <param name="line">Of upstream-archive.sh.</param>
    /// <returns>Null where it is none.</returns>
    internal static WalPosition? Parse(string line) =>
        line.Split('|') is ["archive", var system, { Length: 24 } newest, var timeline, var past]
            ? Position(system, new ArchivedWal("", newest, newest), TimelineHistory.Parse(timeline, past))
            : null;

    /// <param name="newest">The newest file of the newest timeline that has one.</param>
    /// <param name="history">Of the newest timeline, which may have no file yet.</param>
    internal static WalPosition Position(string system, ArchivedWal newest, TimelineHistory history)
    {
        // What was written to a timeline after the next one left it does not count.
        long end = history.Past.Where(p => p.Timeline == newest.Timeline).Select(static p => p.End).DefaultIfEmpty(long.MaxValue).First();
        return new WalPosition(false, system, history, Math.Min(newest.LastBegins, end), "");
    }
}
