using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Repositories;

namespace HAPostgres.Runtime.Status.Doctor;

/// <summary>What is wrong with the backups and the archive of WAL.</summary>
internal static class BackupFindings
{
    /// <summary>What pgBackRest says of a repository that is as it should be, before the first backup.</summary>
    private const string NoBackup = "no valid backups";

    /// <summary>A backup begins within seconds of its time, but one that is under way makes the next one wait.</summary>
    private static readonly TimeSpan s_backupLate = TimeSpan.FromHours(2);

    /// <summary>A large cluster is restored for hours.</summary>
    private static readonly TimeSpan s_verificationLate = TimeSpan.FromDays(1);

    /// <summary>An archive that works takes a file within seconds; one that is tried again after a failure within a minute.</summary>
    private static readonly TimeSpan s_archiveLate = TimeSpan.FromMinutes(2);

    public static IEnumerable<Finding> Of(ClusterTopology topology, ClusterState cluster, DateTimeOffset now) =>
        topology.Backup is not null ? [.. Repositories(topology, cluster, now), .. Archive(topology, cluster)] : [];

    private static IEnumerable<Finding> Repositories(ClusterTopology topology, ClusterState cluster, DateTimeOffset now)
    {
        if (!cluster.Backups.IsSeen(out BackupReport? report, out _))
            yield break;
        if (cluster.Database.IsSeen(out DatabaseFacts? database, out _))
        {
            foreach (RepositoryState other in report.Set.Repositories.Where(r => r.SystemId is { } id && id != database.SystemId))
                yield return Finding.Problem(
                    other.Name,
                    $"the repository belongs to another cluster (system identifier {other.SystemId}, expected {database.SystemId}), so "
                        + "this cluster is not backed up to it",
                    "Give this cluster an empty directory or path in backup.repositories. To replace this cluster's data with that "
                        + "cluster's instead, run 'restore'."
                );
        }
        foreach (RepositoryState faulty in report.Set.Repositories.Where(static r => r.Fault is not (null or NoBackup)))
            yield return Finding.For(
                "<repository>",
                Severity.Problem,
                faulty.Name,
                $"repository error: {faulty.Fault}",
                "Run 'logs <repository>' for details."
            ) with
            {
                Role = faulty.Unread ? FindingRole.Symptom : FindingRole.Independent,
            };
        foreach (BackupRepository empty in topology.Backup!.Repositories.Where(r => !Holds(r.Name) && !Faulty(r.Name)))
            yield return Finding.For(
                "<repository>",
                Severity.Warning,
                empty.Name,
                "no backup yet, so the cluster cannot be restored from the repository",
                "The first backup starts automatically and copies the entire cluster. Run 'logs <repository>' to see its progress."
            );
        foreach (StoredBackup bad in report.Set.Damaged)
            yield return Finding.Problem(
                bad.Repository,
                $"the newest backup {bad.Label} contains corrupt pages and is not used for restores: {report.PagesOf(bad)}",
                "Read the entire table on each member to find the member with the corrupt pages, and rebuild it with 'reinit'. If it is "
                    + "the leader, run 'switchover' first. Rebuild a corrupt index with REINDEX. Then run 'backup --full'. Older "
                    + "backups are kept until then."
            );
        foreach (IGrouping<string, StoredBackup> bad in report.Set.Bad.GroupBy(static b => b.Repository))
        {
            string what = $"backup {bad.First().Label} is bad: {bad.First().Bad}";
            if (bad.Count() > 1)
                what += $". In total, {bad.Count()} backups are bad (see 'backups')";
            yield return bad.All(report.Set.IsReplaced)
                ? Finding.Warning(bad.Key, what, "A newer backup exists, and restores skip bad backups. Check the repository's storage.")
                : Finding.Problem(
                    bad.Key,
                    what,
                    $"If a file or WAL is corrupt, a replacement is taken automatically ('logs {bad.Key}'). If the data failed a check, "
                        + "repair it in the cluster and run 'backup --full'. Older backups are kept until then."
                );
        }
        foreach ((string name, Observation<RepositoryFacts> look) in report.Facts)
        {
            if (!look.IsSeen(out RepositoryFacts? facts, out _))
                continue;
            if (Holds(name) && facts.DueSince is { } since && now - since > s_backupLate)
                yield return Finding.For(
                    "<repository>",
                    Severity.Problem,
                    name,
                    $"the {facts.Due} backup scheduled for {StoredBackup.Utc(since)} is overdue",
                    "Run 'logs <repository>' to find the cause, or 'backup' to take a backup now."
                );
            if (facts.Room is { } room && room.Free < room.Spare + room.Needed)
                yield return new(
                    room.Free < room.Spare ? Severity.Problem : Severity.Warning,
                    name,
                    $"low disk space: {Size(room.Free)} free, of which {Size(room.Spare)} is reserved for WAL. The next full backup "
                        + $"needs {Size(room.Needed)}",
                    "Enlarge the disk, or reduce backup.retention and run 'deploy', which expires older backups immediately."
                );
            foreach (ArchiveGap gap in facts.Gaps)
                yield return report.Set.RestorableOf(name).Any(gap.IsBefore)
                    ? Finding.Warning(
                        name,
                        $"the archive is missing WAL {gap.First} to {gap.Last}, so PITR is not possible between this gap and the next "
                            + "backup",
                        "No action is needed. Later backups are complete."
                    )
                    : Finding.Problem(
                        name,
                        $"the archive is missing WAL {gap.First} to {gap.Last}, so later writes cannot be restored",
                        "Run 'backup --full' now. Members discard WAL if the unarchived amount exceeds backup.archiveQueue."
                    );
            if (facts.Verified is { Inconclusive: true } unknown)
                yield return Finding.Warning(
                    name,
                    $"the verification at {StoredBackup.Utc(unknown.Ended)} could not run: {unknown.Message}",
                    "It is unknown whether the backups can be restored. Fix the cause, then run 'restore --verify'."
                );
            else if (facts.Verified is { Passed: false } failed)
                yield return Finding.Problem(
                    name,
                    $"the verification at {StoredBackup.Utc(failed.Ended)} failed: {failed.Message}",
                    "Run 'backup --full', then 'restore --verify'."
                );
            else if (facts.VerificationDueSince is { } verification && now - verification > s_verificationLate)
                yield return Finding.For(
                    "<repository>",
                    Severity.Warning,
                    name,
                    $"the verification scheduled for {StoredBackup.Utc(verification)} is overdue",
                    "Run 'logs <repository>' to find the cause, or 'restore --verify' to verify now."
                );
            if (facts.Verified is { Passed: true, Heartbeats: 0 } unproven)
                yield return Finding.Warning(
                    name,
                    $"the data verified at {StoredBackup.Utc(unproven.Ended)} contained no heartbeat, so it is unknown whether the "
                        + "restore was complete",
                    "The leader should write a heartbeat every 10 s. Check its 'logs' for errors, then run 'restore --verify'."
                );
            if (
                topology.Objectives.RestoreTime is { } promised
                && facts.Verified is { Passed: true, RestoreTime: { } restored } verified
                && restored > promised.TimeSpan
            )
                yield return Finding.Problem(
                    name,
                    $"the test restore at {StoredBackup.Utc(verified.Ended)} took {restored}, which exceeds the restore time objective "
                        + $"of {promised}",
                    "Take backups more often (backup.schedule) to reduce WAL replay, or increase objectives.restoreTime."
                );
        }

        static string Size(long bytes) => $"{bytes >> 20} MB";
        bool Faulty(string repository) => report.Set.Repositories.Any(r => r.Name == repository && r.Fault is not (null or NoBackup));
        bool Holds(string repository) => report.Set.Backups.Any(b => b.Repository == repository);
    }

    private static IEnumerable<Finding> Archive(ClusterTopology topology, ClusterState cluster)
    {
        TimeSpan point = topology.Objectives.RecoveryPoint.TimeSpan;
        if (
            cluster.Database.IsSeen(out DatabaseFacts? database, out _)
            && database.Archive is { Files: > 0 } queue
            && queue.Oldest > (point > s_archiveLate ? point : s_archiveLate)
        )
            yield return Finding.Problem(
                "archive",
                $"{queue.Files} WAL files are waiting to be archived, the oldest for {queue.Oldest.TotalMinutes:0} min, which exceeds "
                    + $"the recovery point objective (RPO) of {topology.Objectives.RecoveryPoint}",
                "Run 'backup check' to find the cause."
            );
    }
}
