using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Repositories;
using HAPostgres.Runtime.Status;
using HAPostgres.Runtime.Status.Page;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>Objectives beside what was measured: what nobody measured is neither kept nor missed.</summary>
public class ObjectiveStatusTests
{
    private static readonly ClusterTopology s_topology = ManifestCompiler
        .Compile(
            new ManifestFile(
                "cluster.hapg.json",
                """
                { "name": "orders", "hosts": ["a", "b", "c"], "backup": { "repositories": [{ "host": "a" }] },
                  "objectives": { "recoveryTime": "60s", "recoveryPoint": "5min", "restoreTime": "1h" } }
                """
            )
        )
        .Topology!;

    [Fact]
    public void What_was_not_measured_is_not_known()
    {
        IReadOnlyList<ObjectiveStatus> rows = Rows([], null, Observation.NotSeen<DatabaseFacts>("no leader"));

        Assert.Equal(["1min", "5min", "1h"], rows.Select(static r => r.Promised));
        Assert.All(rows, static r => Assert.Null(r.Kept));
        Assert.Contains("no leader", rows[1].Measured, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(60, 0, 300, 3600, true)]
    [InlineData(61, 1, 301, 3601, false)]
    public void Each_objective_is_kept_up_to_its_limit(double gap, int lost, int archive, int restore, bool kept)
    {
        DateTime day = new(2026, 1, 2, 0, 0, 0, DateTimeKind.Utc);
        IReadOnlyList<ObjectiveStatus> rows = Rows(
            [new DrillStatus("leader killed", day, 3, 12, 60, 0, true), new DrillStatus("host lost", day, 2, gap, 60, lost, kept)],
            TimeSpan.FromSeconds(restore),
            Observation.Seen(new DatabaseFacts([], new ArchiveQueue(2, TimeSpan.FromSeconds(archive)), "7"))
        );

        Assert.Equal(4, rows.Count);
        Assert.All(rows, r => Assert.Equal(kept, r.Kept));
        Assert.Equal($"{gap} s (host lost, 2026-01-02)", rows[0].Measured);
        Assert.Equal($"{lost} in 5 drills", rows[1].Measured);
    }

    private static IReadOnlyList<ObjectiveStatus> Rows(
        IReadOnlyList<DrillStatus> drills,
        TimeSpan? restore,
        Observation<DatabaseFacts> database
    )
    {
        VerificationResult verified = new("backup-a", true, "", "", DateTimeOffset.UnixEpoch) { RestoreTime = restore };
        StatusReport report = StatusReport.Of(s_topology, new ClusterState()) with
        {
            Drills = Observation.Seen(drills),
            Backups = Observation.Seen<IReadOnlyList<RepositoryStatus>>([
                new RepositoryStatus("backup-a", null, null, null, null, null, verified, null),
            ]),
        };
        return [.. ObjectiveStatus.Of(s_topology, report, database)];
    }
}
