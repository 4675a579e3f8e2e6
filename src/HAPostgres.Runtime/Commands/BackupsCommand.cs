using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Repositories;

namespace HAPostgres.Runtime.Commands;

/// <summary>Shows what the repositories hold, and since when the cluster can be restored.</summary>
internal static class BackupsCommand
{
    public static CommandDefinition Definition { get; } =
        new(
            "backups",
            "List the backups, their sizes and the earliest point-in-time recovery (PITR) target.",
            static (context, _, cancel) => RunAsync(context, cancel)
        )
        {
            Guard = CommandGuard.Reads,
            Examples = ["backups --json                       list the backups as JSON"],
        };

    public static async Task<ExitCode> RunAsync(CommandContext context, CancellationToken cancel)
    {
        BackupReport report = await BackupProbe.ReadAsync(context, cancel);
        BackupSet set = report.Set;
        if (context.Options.Json)
            context.Report.Json(
                new
                {
                    set.Repositories,
                    set.Backups,
                    set.Archives,
                    set.RestorePoints,
                    report.Verified,
                    Gaps = report.MissingWal.Select(static m => new
                    {
                        m.Repository,
                        m.Gap.First,
                        m.Gap.Last,
                    }),
                    Damaged = set.Damaged.Select(b => new
                    {
                        b.Repository,
                        b.Label,
                        Pages = report.PagesOf(b),
                    }),
                    Lost = report.Losses.Select(static l => new
                    {
                        l.Repository,
                        l.Backups,
                        l.RestorableSince,
                    }),
                    NotKnown = report.Unseen.Concat(UnknownLosses(report)),
                }
            );
        else
            Write(context, report);
        return report.IsHealthy ? ExitCode.Success : ExitCode.Failed;
    }

    public static void Table(CommandContext context, IReadOnlyList<StoredBackup> backups) =>
        context.Report.Table(
            "Backups",
            backups,
            ("repository", b => b.Repository),
            ("backup", b => b.Label),
            ("type", b => b.Kind + (b.Faulty ? ", corrupt pages" : "") + (b.Bad is null ? "" : ", bad")),
            ("started", b => StoredBackup.Utc(b.Start)),
            ("finished", b => StoredBackup.Utc(b.Stop)),
            ("database size", b => Size(b.DatabaseBytes)),
            ("stored size", b => Size(b.StoredBytes))
        );

    private static void Write(CommandContext context, BackupReport report)
    {
        BackupSet set = report.Set;
        Table(context, set.Backups);
        foreach (StoredBackup damaged in set.Damaged)
            context.Report.Bad(
                damaged.Repository,
                $"the latest backup contains corrupt pages: {report.PagesOf(damaged)}. Run 'doctor' for repair steps."
            );
        foreach (StoredBackup bad in set.Bad)
        {
            string text = $"backup {bad.Label} is bad: {bad.Bad}";
            if (set.IsReplaced(bad))
                context.Report.Warn(bad.Repository, text);
            else
                context.Report.Bad(bad.Repository, text);
        }
        foreach (BackupLoss loss in report.Losses)
            context.Report.Bad(loss.Repository, loss.Describe());
        foreach (RepositoryState repository in set.Repositories)
        {
            if (repository.Fault is { } fault)
                context.Report.Bad(repository.Name, fault);
            else if (set.RestorableOf(repository.Name).FirstOrDefault() is { } oldest)
                context.Report.Good(repository.Name, $"can restore to any time since {StoredBackup.Utc(oldest.Stop)}");
        }
        foreach (IGrouping<string, RestorePoint> point in set.RestorePoints.GroupBy(static p => p.Name))
            context.Report.Line("restore point", $"{point.Key}, {StoredBackup.Utc(point.Last().Time)}, at {point.Last().Position}");
        foreach (VerificationResult last in report.Verified)
        {
            if (last is { Passed: true, Outdated: false })
                context.Report.Good(last.Repository, last.Text);
            else if (last.Passed || last.Inconclusive)
                context.Report.Warn(last.Repository, last.Text);
            else
                context.Report.Bad(last.Repository, last.Text);
        }
        foreach (ArchivedWal archive in set.Archives)
            context.Report.Line(archive.Repository, $"WAL {archive.First} to {archive.Last}");
        foreach ((string repository, ArchiveGap gap) in report.MissingWal)
            context.Report.Bad(repository, $"WAL {gap.First} to {gap.Last} is missing or corrupt; recovery cannot cross this gap");
        foreach (string unseen in report.Unseen.Concat(UnknownLosses(report)))
            context.Report.Warn("could not read", unseen);
    }

    private static IEnumerable<string> UnknownLosses(BackupReport report) =>
        report.UnknownLosses.Select(static u => $"{u.Repository}: the inventory that detects lost backups: {u.Reason}");

    private static string Size(long bytes) =>
        bytes >= 1 << 30 ? $"{bytes / (double)(1 << 30):0.0} GB" : $"{bytes / (double)(1 << 20):0.0} MB";
}
