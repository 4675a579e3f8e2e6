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
            "increase(pg_stat_archiver_failed_count{$}[10m]) > 0",
            $"{Instance} cannot archive its WAL",
            "The cluster cannot be restored to a time since then, and the disk fills.",
            "`doctor` and `backups` name the repository and what is wrong: docs/backup.md, \"When a repository fails\"."
        );
        yield return new(
            "RepositoryNotRead",
            Warning,
            Duration.FromSeconds(900),
            "up{$,component=\"backup\"} == 1 unless on (cluster, instance) hapostgres_repository_read_time_seconds{$}",
            $"What the repository {Instance} holds cannot be read",
            "Nothing is backed up into it meanwhile, and no other alert about its backups can fire.",
            "`backups` names the fault, `logs` with the repository's name shows more."
        );
        yield return new(
            "BackupMissing",
            Warning,
            Duration.FromSeconds(6 * 3600),
            "hapostgres_repository_read_time_seconds{$} unless on (cluster, instance) hapostgres_backup_end_time_seconds{$}",
            $"The repository {Instance} holds no backup to restore from",
            "The first one begins by itself, and lasts as long as a copy of the cluster.",
            "`logs` with the repository's name shows how far it is, or what went wrong."
        );
        yield return new(
            "BackupLate",
            Warning,
            default,
            "time() - hapostgres_due_time_seconds{$,of=\"backup\"} > 2 * 3600",
            $"A backup into {Instance} has been due for {{{{ $value | humanizeDuration }}}}",
            "A restore to a time of now takes longer with every hour, and needs all WAL since the newest one.",
            "`logs` with the repository's name shows why; `backup` takes one now."
        );
        yield return new(
            "VerificationFailed",
            Critical,
            default,
            "hapostgres_verification_passed{$} == 0",
            $"The verification of the backups in {Instance} failed",
            "The trial restore failed, or a backup or archived WAL is corrupt. Restores and retention skip backups that are marked as bad.",
            "`backups` and `doctor` show the finding. When a good backup has been taken (`backup --full`), run `restore --verify`."
        );
        if (backup.Verify is not null)
            yield return new(
                "VerificationLate",
                Warning,
                default,
                "time() - hapostgres_due_time_seconds{$,of=\"verification\"} > 86400",
                $"A verification of the backups in {Instance} has been due for {{{{ $value | humanizeDuration }}}}",
                "It has not finished, or it could not run. Whether the cluster can be restored is unknown.",
                "`backups` or `logs` with the repository's name shows why. `restore --verify` runs a verification now."
            );
    }
}
