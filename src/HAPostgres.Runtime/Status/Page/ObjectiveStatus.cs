using System.Globalization;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Repositories;

namespace HAPostgres.Runtime.Status.Page;

/// <summary>What the manifest promises, beside what was measured last.</summary>
/// <param name="Measured">Also why there is no figure.</param>
/// <param name="Kept">Null where nothing was measured, or nothing is promised.</param>
internal sealed record ObjectiveStatus(string Objective, string Promised, string Measured, bool? Kept)
{
    private const string None = "not set";

    /// <param name="database">Shows what waits for the archive.</param>
    public static IEnumerable<ObjectiveStatus> Of(ClusterTopology topology, StatusReport report, Observation<DatabaseFacts> database)
    {
        ObjectivesTopology objectives = topology.Objectives;
        if (!report.Drills.IsSeen(out IReadOnlyList<DrillStatus>? drills, out string? unread))
            yield return new("write downtime (RTO)", Text(objectives.RecoveryTime), $"unknown: {unread}", null);
        else if (drills.MaxBy(static d => d.GapSeconds) is not { } longest)
            yield return new("write downtime (RTO)", Text(objectives.RecoveryTime), "not measured yet (run 'drill')", null);
        else
        {
            yield return new(
                "write downtime (RTO)",
                Text(objectives.RecoveryTime),
                $"{Number(longest.GapSeconds)} s ({longest.Fault}, {Day(longest.When)})",
                objectives.RecoveryTime is { } time ? longest.GapSeconds <= time.TimeSpan.TotalSeconds : null
            );
            int lost = drills.Sum(static d => d.LostRows);
            yield return new(
                "rows lost in a failover",
                objectives.DataLoss == DataLossObjective.None ? "none" : "recent commits",
                $"{lost} in {drills.Sum(static d => d.Runs)} drills",
                objectives.DataLoss == DataLossObjective.None ? lost == 0 : null
            );
        }
        if (topology.Backup is null)
            yield break;
        yield return database.IsSeen(out DatabaseFacts? facts, out string? unseen)
            ? new(
                "WAL archiving delay (RPO)",
                $"{objectives.RecoveryPoint}",
                facts.Archive.Files == 0
                    ? "no WAL waiting"
                    : $"{Number(facts.Archive.Oldest.TotalSeconds)} s ({facts.Archive.Files} files)",
                facts.Archive.Files == 0 || facts.Archive.Oldest <= objectives.RecoveryPoint.TimeSpan
            )
            : new("WAL archiving delay (RPO)", $"{objectives.RecoveryPoint}", $"unknown: {unseen}", null);
        VerificationResult? slowest = report.Backups.IsSeen(out IReadOnlyList<RepositoryStatus>? backups, out string? silent)
            ? backups.Select(static b => b.Verified).Where(static v => v?.RestoreTime is not null).MaxBy(static v => v!.RestoreTime)
            : null;
        yield return new(
            "restore time",
            Text(objectives.RestoreTime),
            slowest is not null
                    ? $"{Number(slowest.RestoreTime!.Value.TotalSeconds)} s ({slowest.Repository}, {Day(slowest.Ended.UtcDateTime)})"
                : silent is not null ? $"unknown: {silent}"
                : "not measured yet (run 'restore --verify')",
            slowest is not null && objectives.RestoreTime is { } limit ? slowest.RestoreTime <= limit.TimeSpan : null
        );
    }

    private static string Text(Duration? promised) => promised?.ToString() ?? None;

    private static string Number(double seconds) => seconds.ToString("0.#", CultureInfo.InvariantCulture);

    private static string Day(DateTime time) => time.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
}
