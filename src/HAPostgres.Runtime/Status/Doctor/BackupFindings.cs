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

    public static IEnumerable<Finding> Of(ClusterTopology topology, Snapshot snapshot) =>
        topology.Backup is { } backup
            ? [.. Repositories(topology, backup, snapshot.State, snapshot.At), .. Archive(topology, snapshot.State)]
            : [];

    /// <summary>A cluster without backups can be the target of a restore, too.</summary>
    public static IEnumerable<Finding> Restores(ClusterTopology topology, Snapshot snapshot) =>
        snapshot.Restores.IsSeen(out IReadOnlyList<UnfinishedRestore>? restores, out _)
            ? restores.Select(r => new Finding(Severity.Problem, "restore", r.Describe(topology.Name), r.Remedy(topology.Name)))
            : [];

    private static IEnumerable<Finding> Repositories(
        ClusterTopology topology,
        BackupTopology backup,
        ClusterState cluster,
        DateTimeOffset now
    )
    {
        if (!cluster.Backups.IsSeen(out BackupReport? report, out _))
            yield break;
        if (cluster.Database.IsSeen(out DatabaseFacts? database, out _))
        {
            foreach (RepositoryState other in report.Set.Repositories.Where(r => r.SystemId is { } id && id != database.SystemId))
                yield return new(
                    Severity.Problem,
                    other.Name,
                    $"holds the backups of another cluster (system id {other.SystemId}, this one has {database.SystemId}): nothing of "
                        + "this one is kept",
                    "Restore that cluster ('restore'), or give this one an empty directory or path in backup.repositories."
                );
        }
        foreach (RepositoryState faulty in report.Set.Repositories.Where(static r => r.Fault is not (null or NoBackup)))
            yield return new(Severity.Problem, faulty.Name, $"has a fault: {faulty.Fault}", $"'logs {faulty.Name}' shows more.");
        foreach (BackupRepository empty in backup.Repositories.Where(r => !Holds(r.Name) && !Faulty(r.Name)))
            yield return new(
                Severity.Warning,
                empty.Name,
                "holds no backup yet: the cluster cannot be restored from it",
                $"The first one begins by itself, and lasts as long as a copy of the cluster; 'logs {empty.Name}' shows it."
            );
        foreach (StoredBackup bad in report.Set.Damaged)
            yield return new(
                Severity.Problem,
                bad.Repository,
                $"its newest backup {bad.Label} met damaged pages, so nothing is restored from it: {report.PagesOf(bad)}",
                "A disk has changed them. Read the whole table on each member: it fails where the pages are damaged. 'reinit' that member, "
                    + "the leader after a 'switchover'; an index is made again with REINDEX. Then 'backup --full'. Older backups stay "
                    + "until then."
            );
        foreach (IGrouping<string, StoredBackup> bad in report.Set.Bad.GroupBy(static b => b.Repository))
        {
            string what = $"its backup {bad.First().Label} is bad: {bad.First().Bad}";
            if (bad.Count() > 1)
                what += $". {bad.Count()} backups are bad in all; 'backups' lists them";
            yield return bad.All(report.Set.IsReplaced)
                ? new(
                    Severity.Warning,
                    bad.Key,
                    what,
                    "A newer backup exists, and restores skip bad backups. Check the repository's storage."
                )
                : new(
                    Severity.Problem,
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
                yield return new(
                    Severity.Problem,
                    name,
                    $"the {facts.Due} backup of {StoredBackup.Utc(since)} has not been taken",
                    $"'logs {name}' shows why; 'backup' takes one now."
                );
            if (facts.Room is { } room && room.Free < room.Spare + room.Needed)
                yield return new(
                    room.Free < room.Spare ? Severity.Problem : Severity.Warning,
                    name,
                    $"its disk runs full: {Size(room.Free)} are free, of which {Size(room.Spare)} are kept for WAL, and the next full "
                        + $"backup takes {Size(room.Needed)}",
                    "Make the disk larger, or backup.retention shorter: after 'deploy' older backups go at once."
                );
            foreach (ArchiveGap gap in facts.Gaps)
                yield return report.Set.RestorableOf(name).Any(gap.IsBefore)
                    ? new(
                        Severity.Warning,
                        name,
                        $"its archive misses WAL {gap.First} to {gap.Last}: no restore to a time from there until the next backup",
                        "Backups since then are complete; no action is needed."
                    )
                    : new(
                        Severity.Problem,
                        name,
                        $"its archive misses WAL {gap.First} to {gap.Last}: what was written from there on cannot be restored",
                        "Run 'backup --full' now. Members drop WAL when more than backup.archiveQueue waits for the repository."
                    );
            if (facts.Verified is { Inconclusive: true } unknown)
                yield return new(
                    Severity.Warning,
                    name,
                    $"its verification at {StoredBackup.Utc(unknown.Ended)} could not run: {unknown.Message}",
                    "Whether the backups can be restored is unknown. Remove the cause, then run 'restore --verify'."
                );
            else if (facts.Verified is { Passed: false } failed)
                yield return new(
                    Severity.Problem,
                    name,
                    $"its verification at {StoredBackup.Utc(failed.Ended)} failed: {failed.Message}",
                    "Take a full backup ('backup --full'), then 'restore --verify'."
                );
            else if (facts.VerificationDueSince is { } verification && now - verification > s_verificationLate)
                yield return new(
                    Severity.Warning,
                    name,
                    $"its verification of {StoredBackup.Utc(verification)} has not ended",
                    $"'logs {name}' shows why; 'restore --verify' does it now."
                );
            if (facts.Verified is { Passed: true, Heartbeats: 0 } unproven)
                yield return new(
                    Severity.Warning,
                    name,
                    $"the copy that was verified at {StoredBackup.Utc(unproven.Ended)} held no heartbeat: nothing shows that it "
                        + "has all that the cluster wrote",
                    "The leader writes one every 10 s, and its 'logs' say why where it does not; then 'restore --verify'."
                );
            if (
                topology.Objectives.RestoreTime is { } promised
                && facts.Verified is { Passed: true, RestoreTime: { } restored } verified
                && restored > promised.TimeSpan
            )
                yield return new(
                    Severity.Problem,
                    name,
                    $"the restore of its verification that ended at {StoredBackup.Utc(verified.Ended)} took {restored}: the "
                        + $"restore time of {promised} is not met",
                    "Backups more often (backup.schedule) leave less WAL to replay; otherwise state a longer objectives.restoreTime."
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
            yield return new(
                Severity.Problem,
                "archive",
                $"{queue.Files} WAL files wait for the repositories, the first for {queue.Oldest.TotalMinutes:0} min: the recovery "
                    + $"point of {topology.Objectives.RecoveryPoint} is not met",
                "'backup check' says why."
            );
    }
}
