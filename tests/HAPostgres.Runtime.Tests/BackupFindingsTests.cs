using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Repositories;
using HAPostgres.Runtime.Status;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>What doctor and status say of backups.</summary>
public class BackupFindingsTests
{
    private const string Name = "backup-c";

    private static readonly DateTimeOffset s_now = new(2026, 11, 24, 12, 0, 0, TimeSpan.Zero);

    private static readonly ClusterTopology s_topology = ManifestCompiler
        .Compile(
            new ManifestFile(
                "cluster.hapg.json",
                """{ "name": "orders", "hosts": ["a", "b", "c"], "backup": { "repositories": [{ "host": "c" }] }, "objectives": { "restoreTime": "2h" } }"""
            )
        )
        .Topology!;

    private static readonly StoredBackup s_backup = new(
        Name,
        "20261122-010000F",
        "full",
        s_now.AddDays(-2),
        s_now.AddDays(-2).AddMinutes(1),
        "000000010000000000000010",
        1,
        1,
        Faulty: false
    );

    private static readonly BackupSet s_set = new(
        [new(Name, null) { SystemId = "7" }],
        [s_backup],
        [new(Name, "000000010000000000000010", "000000010000000000000020")]
    );

    private static readonly VerificationResult s_verified = new(Name, true, "", "2026-11-24 11:59:00", s_now.AddHours(-1));

    private static readonly RepositoryFacts s_facts = new(null, null, [], s_verified, null);

    private static readonly DatabaseFacts s_database = new([], new ArchiveQueue(0, TimeSpan.Zero), "7");

    public static TheoryData<string, string> Faults =>
        new()
        {
            { "Problem", "identifier 7, expected 8" },
            { "Problem", "missing stanza path" },
            { "Warning", "no backup yet" },
            { "Problem", "20261122-010000F contains corrupt pages" },
            { "Problem", "table public.items (file base/5/16384) in database shop, pages 3-4, 9; file global/1262" },
            { "Warning", "99 MB free, of which 50 MB is reserved for WAL. The next full backup needs 50 MB" },
            { "Problem", "49 MB free" },
            { "Problem", "diff backup scheduled for 2026-11-24 09:59:00 UTC" },
            { "Problem", "000000010000000000000011 to 000000010000000000000012, so later writes" },
            { "Warning", "00000001000000000000000E to 00000001000000000000000F, so PITR" },
            { "Problem", "2026-11-24 11:00:00 UTC failed: pg_amcheck" },
            { "Warning", "2026-11-24 11:00:00 UTC could not run: no space" },
            { "Problem", "20261122-010000F is bad: a file is corrupt" },
            { "Warning", "20261122-010000F is bad: a file is corrupt" },
            { "Warning", "2026-11-23 11:00:00 UTC is overdue" },
            { "Warning", "2026-11-24 11:00:00 UTC contained no heartbeat" },
            { "Problem", "took 02:00:01, but the restore time objective is 2h" },
            { "Problem", "3 WAL files are waiting to be archived, the oldest for 3 min" },
            { "Problem", "backups: no route" },
            { "Problem", "backup-c: no route" },
        };

    private static IReadOnlyList<ClusterState> Faulty { get; } =
    [
        Running() with
        {
            Database = Observation.Seen(s_database with { SystemId = "8" }),
        },
        Running(s_set with { Repositories = [new(Name, "missing stanza path")] }),
        // pgBackRest has a fault for it too.
        Running(s_set with { Repositories = [new(Name, "no valid backups")], Backups = [] }),
        Running(s_set with { Backups = [s_backup with { Faulty = true }] }),
        Running(
            s_set with
            {
                Backups = [s_backup, s_backup with { Faulty = true }],
            },
            s_facts with
            {
                Damaged = [new("shop", "base/5/16384", "3-4, 9") { Relation = "table public.items" }, new("", "global/1262", "")],
            }
        ),
        Running(facts: s_facts with { Room = new(99 << 20, 50 << 20, 50 << 20) }),
        Running(facts: s_facts with { Room = new(49 << 20, 50 << 20, 0) }),
        Running(facts: s_facts with { Due = "diff", DueSince = s_now.AddMinutes(-121) }),
        Running(facts: s_facts with { Gaps = [new("000000010000000000000011", "000000010000000000000012")] }),
        Running(facts: s_facts with { Gaps = [new("00000001000000000000000E", "00000001000000000000000F")] }),
        Running(facts: s_facts with { Verified = s_verified with { Passed = false, Message = "pg_amcheck" } }),
        Running(facts: s_facts with { Verified = s_verified with { Passed = false, Inconclusive = true, Message = "no space" } }),
        Running(s_set with { Backups = [s_backup with { Bad = "a file is corrupt" }] }),
        Running(s_set with { Backups = [s_backup with { Bad = "a file is corrupt" }, s_backup with { Stop = s_now }] }),
        Running(facts: s_facts with { VerificationDueSince = s_now.AddHours(-25) }),
        Running(facts: s_facts with { Verified = s_verified with { Heartbeats = 0 } }),
        Running(facts: s_facts with { Verified = s_verified with { RestoreTime = TimeSpan.FromSeconds(7201) } }),
        Running() with
        {
            Database = Observation.Seen(s_database with { Archive = new(3, TimeSpan.FromMinutes(3)) }),
        },
        Running() with
        {
            Backups = Observation.NotSeen<BackupReport>("no route"),
        },
        Running() with
        {
            Backups = Observation.Seen(
                new BackupReport(
                    s_set,
                    new Dictionary<string, Observation<RepositoryFacts>> { [Name] = Observation.NotSeen<RepositoryFacts>("no route") }
                )
            ),
        },
    ];

    [Fact]
    public void Each_fault_is_the_one_finding() => Assert.All(Faults.Zip(Faulty), static row =>
        {
            Finding finding = Assert.Single(Findings(row.Second));
            Assert.Equal(row.First.Data.Item1, finding.Severity.ToString());
            Assert.Contains(row.First.Data.Item2, finding.What, StringComparison.Ordinal);
        });

    [Theory]
    [InlineData("\"message\": \"timeout\", \"conclusive\": false", true)]
    [InlineData("\"message\": \"pg_amcheck\", \"conclusive\": true", false)]
    public void A_verification_that_could_not_run_is_inconclusive(string fields, bool inconclusive)
    {
        var result = VerificationResult.Parse(Name, $$"""{"ok": false, {{fields}}, "recovered": "", "started": 1, "ended": 2}""");
        Assert.Equal((false, inconclusive), (result.Passed, result.Inconclusive));
        Assert.Contains(inconclusive ? "could not run" : "failed", result.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Every_fault_has_its_row() => Assert.Equal(Faults.Count, Faulty.Count);

    [Fact]
    public void Backups_without_a_fault_give_no_finding()
    {
        Assert.Empty(Findings(Running()));
        Assert.Empty(Findings(Running(facts: s_facts with { Room = new(100 << 20, 50 << 20, 50 << 20) })));
        // A good one followed.
        Assert.Empty(Findings(Running(s_set with { Backups = [s_backup with { Faulty = true }, s_backup] })));
        // What is due is about to run, and the last file is about to be sent.
        Assert.Empty(Findings(Running(facts: s_facts with { Due = "incr", DueSince = s_now.AddMinutes(-119) })));
        Assert.Empty(Findings(Running(facts: s_facts with { VerificationDueSince = s_now.AddHours(-23) })));
        Assert.Empty(Findings(Running(facts: s_facts with { Verified = s_verified with { RestoreTime = TimeSpan.FromHours(2) } })));
        Assert.Empty(
            Findings(Running() with { Database = Observation.Seen(s_database with { Archive = new(1, TimeSpan.FromMinutes(2)) }) })
        );
    }

    [Theory]
    [InlineData("", null)] // an image that did not say it
    [InlineData("\"recoveredAt\": null, ", null)] // did not get so far
    [InlineData("\"recoveredAt\": 1796040001, ", 7201)]
    public void A_verification_says_how_long_the_restore_took(string field, int? seconds)
    {
        var result = VerificationResult.Parse(
            Name,
            $$"""{ "ok": true, "message": "", "recovered": "", "started": 1796032800, {{field}}"ended": 1796050000 }"""
        );
        Assert.Equal(seconds, result.RestoreTime?.TotalSeconds);
        Assert.Equal(DateTimeOffset.FromUnixTimeSeconds(1796050000), result.Ended);
    }

    [Theory]
    [InlineData("", "restored up to the newest backup")] // an image that compared none
    [InlineData("\"target\": \"\", \"heartbeats\": 0, ", "no heartbeats to compare")]
    [InlineData("\"target\": \"\", \"heartbeats\": 7, ", "7 heartbeats present")]
    [InlineData("\"target\": \"2026-11-30 10:41:59.5+00\", \"heartbeats\": 7, ", "7 heartbeats present at 2026-11-30 10:41:59 UTC")]
    public void A_verification_says_with_what_the_copy_was_compared(string fields, string end)
    {
        var result = VerificationResult.Parse(
            Name,
            $$"""{ "ok": true, "message": "", "recovered": "", "started": 1796032800, {{fields}}"ended": 1796050000 }"""
        );
        Assert.EndsWith(end, result.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Status_shows_each_repository_and_what_could_not_be_read_of_it()
    {
        RepositoryStatus good = Assert.Single(Backups(Running()));
        Assert.Equal(
            new RepositoryStatus(Name, s_backup.Stop, s_backup.Label, s_backup.Stop, "000000010000000000000020", 0, s_verified, null),
            good
        );
        RepositoryStatus half = Assert.Single(Backups(Faulty[^1]));
        Assert.Equal((null, null, "no route"), (half.MissingWal, half.Verified, half.Fault));

        // Nothing is restored from a backup with damaged pages.
        StoredBackup damaged = s_backup with { Label = "bad", Stop = s_now, Faulty = true };
        RepositoryStatus whole = Assert.Single(Backups(Running(s_set with { Backups = [damaged, s_backup, damaged] })));
        Assert.Equal((s_backup.Stop, s_backup.Label), (whole.RestorableSince, whole.NewestBackup));
        Assert.Equal("corrupt pages: run 'logs backup-c' to list the files", whole.Fault);

        StatusReport unread = Report(Faulty[^2]);
        Assert.False(unread.Backups.IsSeen(out _, out _));
        Assert.Contains("backups: no route", unread.Gaps);
    }

    [Fact]
    public void A_repository_of_any_image_says_what_it_knows()
    {
        const string Older = """{ "due": null, "dueSince": null, "gaps": [], "verified": null, "verificationDueSince": null """;
        var older = RepositoryFacts.Parse(Name, Older + "}");
        Assert.Empty(older.Damaged);
        Assert.Null(older.Room);
        Assert.Null(RepositoryFacts.Parse(Name, Older + """, "damaged": [], "room": null }""").Room);
        var facts = RepositoryFacts.Parse(
            Name,
            Older
                + """
                , "damaged": [{ "database": "shop", "file": "base/5/16384", "pages": "3" }, { "database": "", "file": "global/1", "pages": "" }],
                "room": { "free": 5000000000, "spare": 2, "needed": 3 } }
                """
        );
        Assert.Equal(new RepositoryRoom(5000000000, 2, 3), facts.Room);
        Assert.Equal(
            ["table public.items (file base/5/16384) in database shop, pages 3", "file global/1"],
            [(facts.Damaged[0] with { Relation = "table public.items" }).Text, facts.Damaged[1].Text]
        );
    }

    private static IReadOnlyList<RepositoryStatus> Backups(ClusterState cluster) => Report(cluster).Backups.Need("backups", "");

    private static StatusReport Report(ClusterState cluster) => StatusReport.Of(s_topology, cluster);

    private static IReadOnlyList<Finding> Findings(ClusterState cluster) =>
        [
            .. Diagnosis
                .Findings.Of(s_topology, cluster with { At = s_now, Secrets = s_topology.Secrets.Select(static s => s.Name).ToHashSet() })
                .Where(static f => !f.Where.StartsWith("patroni", StringComparison.Ordinal)),
        ];

    private static ClusterState Running(BackupSet? set = null, RepositoryFacts? facts = null) =>
        new()
        {
            Members = Observation.Seen(new Cluster.ClusterView([], false)),
            Etcd = Observation.Seen<IReadOnlyList<Cluster.EtcdView>>([]),
            StoredAsLearners = Observation.Seen<IReadOnlyList<string>>([]),
            Poolers = Observation.Seen<IReadOnlyList<Proxies.PoolerState>>([]),
            Database = Observation.Seen(s_database),
            Backups = Observation.Seen(
                new BackupReport(
                    set ?? s_set,
                    new Dictionary<string, Observation<RepositoryFacts>> { [Name] = Observation.Seen(facts ?? s_facts) }
                )
            ),
        };
}
