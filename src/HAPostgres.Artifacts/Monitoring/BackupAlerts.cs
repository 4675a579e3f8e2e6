using static HAPostgres.Artifacts.Monitoring.Alerts;
using static HAPostgres.Artifacts.Monitoring.Severity;

namespace HAPostgres.Artifacts.Monitoring;

/// <summary>Whether the cluster can be restored, and to how recent a time. `doctor` has the same limits.</summary>
internal static class BackupAlerts
{
    public static IEnumerable<Alert> Of(BackupTopology backup)
    {
        yield return new(
            "ArchiveFails",
            Critical,
            Duration.FromSeconds(600),
            // The range must be shorter than the waiting period, or two failures a few seconds apart would fire the alert.
            "increase(pg_stat_archiver_failed_count{$}[4m]) > 0" + UnlessStandby,
            $"WAL archiving is failing on {Instance}",
            "Point-in-time recovery is not possible past the last archived WAL file, and WAL accumulates on the disk.",
            "Run `hapg doctor` and `hapg backups` to identify the repository and the error. See \"Repository failures\" in "
                + "docs/backup.md."
        );
        yield return new(
            "RepositoryNotRead",
            Warning,
            Duration.FromSeconds(900),
            "up{$,component=\"backup\"} == 1 unless on (cluster, instance) hapostgres_repository_read_time_seconds{$}",
            $"Repository {Instance} cannot be read",
            "No backups are written to it, and its other backup alerts cannot fire.",
            "Run `hapg backups` to see the error, and `hapg logs REPOSITORY` for details."
        );
        yield return new(
            "BackupMissing",
            Warning,
            Duration.FromSeconds(6 * 3600),
            "hapostgres_repository_read_time_seconds{$} unless on (cluster, instance) hapostgres_backup_end_time_seconds{$}"
                + UnlessStandby,
            $"Repository {Instance} has no usable backup",
            "The first backup starts automatically and has to copy all data.",
            "Check `hapg logs REPOSITORY` for progress or errors."
        );
        yield return new(
            "BackupLate",
            Warning,
            default,
            "time() - hapostgres_due_time_seconds{$,of=\"backup\"} > 2 * 3600" + UnlessStandby,
            $"A backup to {Instance} is overdue by {{{{ $value | humanizeDuration }}}}",
            "A restore must replay all WAL since the newest backup, so the restore time keeps growing.",
            "Check `hapg logs REPOSITORY` for the cause. Run `hapg backup` to take a backup now."
        );
        yield return new(
            "VerificationFailed",
            Critical,
            default,
            "hapostgres_verification_passed{$} == 0",
            $"Backup verification failed in repository {Instance}",
            "The trial restore failed, or a backup or archived WAL is corrupt. Restores and retention skip backups that are marked as bad.",
            "Run `hapg backups` or `hapg doctor` for details. Take a new backup with `hapg backup --full`, then run `hapg restore "
                + "--verify`."
        );
        if (backup.Verify is not null)
            yield return new(
                "VerificationLate",
                Warning,
                default,
                "time() - hapostgres_due_time_seconds{$,of=\"verification\"} > 86400",
                $"Backup verification in {Instance} is overdue by {{{{ $value | humanizeDuration }}}}",
                "The verification has not finished or could not run. It is unknown whether the backups can be restored.",
                "Check `hapg backups` or `hapg logs REPOSITORY` for the cause. Run `hapg restore --verify` to verify now."
            );
    }
}
