using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Repositories;
using static HAPostgres.Runtime.Diagnosis.Finding;
using static HAPostgres.Runtime.Invocation;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>Each repository needs a recent, verified backup and all later WAL.</summary>
internal sealed class BackupRules(ClusterTopology manifest, ClusterState state) : Rules(manifest, state)
{
    /// <summary>pgBackRest's status of a working repository before its first backup.</summary>
    private const string NoBackup = "no valid backups";

    /// <summary>A running backup delays the next one.</summary>
    private static readonly TimeSpan s_backupLate = TimeSpan.FromHours(2);

    /// <summary>The restore of a large cluster takes hours.</summary>
    private static readonly TimeSpan s_verificationLate = TimeSpan.FromDays(1);

    /// <summary>PostgreSQL retries a failed WAL file within a minute.</summary>
    private static readonly TimeSpan s_archiveLate = TimeSpan.FromMinutes(2);

    public override IEnumerable<Finding> Find() =>
        Manifest.Backup is null
            ? []
            : [.. State.Backups.Known is { } report ? Backups(report).Concat(Losses(report)).Concat(Schedules(report)) : [], .. Archive()];

    private IEnumerable<Finding> Backups(BackupReport report)
    {
        string? own = State.Database.Known?.SystemId;
        foreach (RepositoryState other in report.Set.Repositories.Where(r => own is not null && (r.SystemId ?? own) != own))
        {
            string what = $"the repository belongs to another cluster (system identifier {other.SystemId}, expected {own})";
            yield return Problem("repository-foreign", other.Name, $"{what}, so this cluster is not backed up to it")
                .Advise("Give this cluster an empty directory or path in backup.repositories.")
                .Advise("To replace this cluster's data with that cluster's instead, run 'restore'.");
        }
        foreach (string name in Manifest.Backup!.Repositories.Select(static r => r.Name))
        {
            if (report.Set.Repositories.FirstOrDefault(r => r.Name == name) is { Fault: not (null or NoBackup) } faulty)
                yield return Problem("repository-error", name, $"repository error: {faulty.Fault}")
                    .SeeLog("repository", "for details")
                    .As(faulty.Unread ? FindingRole.Symptom : FindingRole.Independent);
            else if (report.Set.Backups.All(b => b.Repository != name))
                yield return Warning("no-backup", name, "no backup yet, so the cluster cannot be restored from the repository")
                    .Advise("The first backup starts automatically and copies the entire cluster.")
                    .SeeLog("repository", "to see its progress");
        }
        foreach (StoredBackup bad in report.Set.Damaged)
        {
            string what = $"the newest backup {bad.Label} contains corrupt pages and is not used for restores: {report.PagesOf(bad)}";
            yield return Problem("corrupt-pages", bad.Repository, what)
                .Advise("Read the entire table on each member to find the member with the corrupt pages, and rebuild it with 'reinit'.")
                .Advise("If it is the leader, run 'switchover' first. Rebuild a corrupt index with REINDEX.")
                .Advise("Then run 'backup --full'. Older backups are kept until then.");
        }
        foreach (IGrouping<string, StoredBackup> bad in report.Set.Bad.GroupBy(static b => b.Repository))
        {
            string what = $"backup {bad.First().Label} is bad: {bad.First().Bad}";
            what += bad.Count() > 1 ? $". In total, {bad.Count()} backups are bad (see 'backups')" : "";
            yield return bad.All(report.Set.IsReplaced)
                ? Warning("backup-bad", bad.Key, what)
                    .Advise("A newer backup exists, and restores skip bad backups. Check the repository's storage.")
                : Problem("backup-bad", bad.Key, what)
                    .Advise($"If a file or WAL is corrupt, a replacement is taken automatically ('logs {bad.Key}').")
                    .Advise("If the data failed a check, repair it in the cluster and run 'backup --full'.")
                    .Advise("Older backups are kept until then.");
        }
    }

    private IEnumerable<Finding> Losses(BackupReport report)
    {
        foreach (BackupLoss loss in report.Losses)
        {
            Finding lost = loss.IsReplaced
                ? Warning("backups-lost", loss.Repository, loss.Describe())
                : Problem("backups-lost", loss.Repository, loss.Describe())
                    .Run(Hapg("backup --full"), "unless a backup is already running");
            yield return lost.Advise("Find out what deleted the files or replaced the storage.")
                .Advise(
                    "This finding clears when backup.retention would have expired the lost backups, and after one day at the earliest."
                );
        }
        // Other rules report a database that is down.
        if (State.Database.Known is null)
            yield break;
        foreach ((string name, string reason) in report.UnknownLosses)
            yield return Warning("backup-loss-unknown", name, $"could not check for lost backups: {reason}")
                .Advise("The repository's service must be able to log in to the members as the monitor role.");
    }

    private IEnumerable<Finding> Schedules(BackupReport report)
    {
        foreach ((string name, Observation<RepositoryFacts> look) in report.Facts)
        {
            if (look.Known is not { } facts)
                continue;
            if (report.Set.Backups.Any(b => b.Repository == name) && facts.DueSince is { } since && State.At - since > s_backupLate)
                yield return Problem("backup-overdue", name, $"the {facts.Due} backup scheduled for {StoredBackup.Utc(since)} is overdue")
                    .SeeLog("repository", "to find the cause, or 'backup' to take a backup now");
            if (facts.Room is { } room && room.Free < room.Spare + room.Needed)
            {
                string what = $"low disk space: {room.Free >> 20} MB free, of which {room.Spare >> 20} MB is reserved for WAL";
                Severity severity = room.Free < room.Spare ? Severity.Problem : Severity.Warning;
                Finding full = new("repository-space", severity, name, $"{what}. The next full backup needs {room.Needed >> 20} MB");
                yield return full.Advise("Enlarge the disk, or reduce backup.retention and run 'deploy', which expires older backups.");
            }
            foreach (var (gap, what) in facts.Gaps.Select(static g => (g, $"the archive is missing WAL {g.First} to {g.Last}")))
                yield return report.Set.RestorableOf(name).Any(gap.IsBefore)
                    ? Warning("archive-gap", name, $"{what}, so PITR is not possible between this gap and the next backup")
                        .Advise("No action is needed. Later backups are complete.")
                    : Problem("archive-gap", name, $"{what}, so later writes cannot be restored")
                        .Run(Hapg("backup --full"), "now")
                        .Advise("Members discard WAL if the unarchived amount exceeds backup.archiveQueue.");
            foreach (Finding finding in Verification(name, facts))
                yield return finding;
        }
    }

    private IEnumerable<Finding> Verification(string name, RepositoryFacts facts)
    {
        string at = facts.Verified is { } last ? StoredBackup.Utc(last.Ended) : "";
        if (facts.Verified is { Inconclusive: true } unknown)
            yield return Warning("verification-unknown", name, $"the verification at {at} could not run: {unknown.Message}")
                .Advise("It is unknown whether the backups can be restored. Fix the cause, then run 'restore --verify'.");
        else if (facts.Verified is { Passed: false } failed)
            yield return Problem("verification-failed", name, $"the verification at {at} failed: {failed.Message}")
                .Run(Hapg("backup --full"), "and then 'restore --verify'");
        else if (facts.VerificationDueSince is { } due && State.At - due > s_verificationLate)
            yield return Warning("verification-overdue", name, $"the verification scheduled for {StoredBackup.Utc(due)} is overdue")
                .SeeLog("repository", "to find the cause, or 'restore --verify' to verify now");
        if (facts.Verified is { Passed: true, Heartbeats: 0 })
            yield return Warning("no-heartbeat", name, $"the data verified at {at} contained no heartbeat, so it may be incomplete")
                .Advise("The leader should write a heartbeat every 10 s. Check its 'logs' for errors, then run 'restore --verify'.");
        Duration? limit = Manifest.Objectives.RestoreTime;
        if (facts.Verified is { Passed: true, RestoreTime: { } took } && took > limit?.TimeSpan)
            yield return Problem("restore-time", name, $"the test restore at {at} took {took}, but the restore time objective is {limit}")
                .Advise("Take backups more often (backup.schedule) to reduce WAL replay, or increase objectives.restoreTime.");
    }

    private IEnumerable<Finding> Archive()
    {
        Duration objective = Manifest.Objectives.RecoveryPoint;
        TimeSpan limit = new[] { objective.TimeSpan, s_archiveLate }.Max();
        if (State.Database.Known?.Archive is not { Files: > 0 } queue || queue.Oldest <= limit)
            yield break;
        string what = $"{queue.Files} WAL files are waiting to be archived, the oldest for {queue.Oldest.TotalMinutes:0} min";
        yield return Problem("archive-behind", "archive", $"{what}, which exceeds the recovery point objective (RPO) of {objective}")
            .Advise("Run 'backup check' to find the cause.");
    }
}
