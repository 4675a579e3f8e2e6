using HAPostgres.Cluster;
using HAPostgres.Faults.Results;
using HAPostgres.Faults.Series;
using Xunit;

namespace HAPostgres.Faults;

public class SeriesTests
{
    private static readonly SeriesStep[] s_many = [.. SeriesPlan.Of(7).Take(500)];

    [Fact]
    public void A_seed_repeats_the_order() => Assert.Equal(s_many, SeriesPlan.Of(7).Take(500));

    [Fact]
    public void Another_seed_has_another_order() => Assert.NotEqual(s_many[..20], SeriesPlan.Of(8).Take(20));

    [Fact]
    public void Every_fault_comes_on_every_host() =>
        Assert.Equal(
            3 * SeriesFault.All.Count,
            s_many.Where(static s => s.Faults.Count == 1).Select(static s => (s.Faults[0].Fault, s.Faults[0].Host)).Distinct().Count()
        );

    [Fact]
    public void Twenty_faults_leave_only_a_lagging_replica_twice() => Assert.All(Enumerable.Range(0, 50), static seed =>
        {
            SeriesStep[] steps = [.. SeriesPlan.Of(seed).Take(14)];
            var overlaps = steps.Select(static s => s.Faults).Where(static f => f.Count == 3).ToArray();

            Assert.Equal((20, 2), (steps.Sum(static s => s.Faults.Count), overlaps.Length));
            Assert.All(overlaps, static faults =>
            {
                Assert.Equal((SeriesFault.Slowed, SeriesFault.StoppedDuringLoad), (faults[0].Fault, faults[1].Fault));
                Assert.Equal([1, 2], faults.Take(2).Select(static f => f.Host).Order());
                Assert.Equal(0, faults[2].Host);
                Assert.True(faults[2].Hold >= TimeSpan.FromSeconds(30));
                Assert.All(faults, static f => Assert.NotNull(f.Fault.Heal));
            });
        });

    [Fact]
    public void Each_round_cuts_the_leader_off_briefly_while_a_replica_is_slow() => Assert.All(s_many[..490].Chunk(7), static round =>
        {
            var faults = Assert.Single(round, static s => s.Faults.Count == 2).Faults;

            Assert.Equal((SeriesFault.Slowed, SeriesFault.ShortCut, 0), (faults[0].Fault, faults[1].Fault, faults[1].Host));
            Assert.InRange(faults[1].Hold.TotalSeconds, 1, 6);
        });

    [Fact]
    public void A_series_ends_after_its_faults_or_its_minutes()
    {
        SeriesResult timed = new(7, 10, EtcdHostPort: false, 50, []),
            counted = timed with { Faults = 20 };

        Assert.Equal((false, true), (timed.IsOver(TimeSpan.FromMinutes(9), 99), timed.IsOver(TimeSpan.FromMinutes(10), 1)));
        Assert.Equal((false, true), (counted.IsOver(TimeSpan.FromHours(1), 19), counted.IsOver(TimeSpan.Zero, 20)));
        Assert.Equal("--random 7 --faults 20", counted.Name());
    }

    [Theory]
    [InlineData(0, 0, 0, 0)]
    [InlineData(3, 0, 0, 1)]
    [InlineData(0, 1, 0, 1)]
    [InlineData(0, 0, 1, 1)]
    public void A_cluster_may_wait_for_a_member_but_must_keep_every_row(int lost, int lostUnits, int doubledUnits, int problems)
    {
        FaultResult series = Series(worstCase: 20, Gap(next: 60) with { MayWait = true });
        RunResult run = series.Runs[0] with { Lost = lost, Units = new(100, ["timeout"], lostUnits, doubledUnits, 33) };

        Assert.Equal(problems, Verdict.Of(series with { Runs = [run] }).Count());
    }

    [Fact]
    public void A_short_wait_does_not_excuse_an_exception_of_the_client()
    {
        FaultResult series = Series(worstCase: 50, Gap(next: 60) with { MayWait = true });

        Assert.Single(Verdict.Of(series with { Runs = [series.Runs[0] with { Units = new(100, ["timeout"], 0, 0, 33) }] }));
    }

    [Fact]
    public void A_fault_comes_seconds_or_minutes_after_the_one_before()
    {
        Assert.All(s_many, static s => Assert.InRange(s.Pause, TimeSpan.FromSeconds(3), TimeSpan.FromMinutes(2)));
        Assert.Contains(s_many, static s => s.Pause < TimeSpan.FromSeconds(5));
        Assert.Contains(s_many, static s => s.Pause > TimeSpan.FromMinutes(1));
    }

    /// <summary>Writes stop at 12 s, the fault is healed at 20 s, and the next write comes at 45 s.</summary>
    [Fact]
    public void A_gap_counts_from_the_event_and_from_its_healing()
    {
        SeriesGap gap = Gap(next: 60);

        Assert.Equal((10, 33, 25), (gap.Lasted, gap.Longest, gap.AfterHealing));
        Assert.Empty(Verdict.Of(Series(worstCase: 25, gap)));
        Assert.EndsWith(
            "host cut off (node1): no write for 25.0 s after the repair, but the computed worst case of one fault is 24.9 s",
            Assert.Single(Verdict.Of(Series(worstCase: 24.9, gap))),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_series_is_published_in_a_table_of_its_own()
    {
        FaultResult series = Series(worstCase: 50, Gap(next: 30), Gap(next: 60) with { SlowestPooler = new("node2", 41) });

        string page = ReliabilityPage.Of(ResultsFile.Read(ResultsFile.Text([Sample.Result(Sample.Run()), series])));

        string row = Assert.Single(page.Split('\n'), static l => l.StartsWith("| `--random", StringComparison.Ordinal));
        Assert.StartsWith("| `--random 7 --minutes 10`, PostgreSQL 17 | 2 | 33.0 | 25.0 | 41.0 |", row, StringComparison.Ordinal);
    }

    [Fact]
    public void A_client_that_waits_for_its_own_host_is_told_from_a_cluster_that_takes_no_writes()
    {
        SeriesGap gap = Gap(next: 60, Other(30, Outcome.Acknowledged), Other(20, Outcome.Unknown));

        Assert.EndsWith("33.0 s, after repair 25.0 s, across all writers 18.0 s", $"{gap}", StringComparison.Ordinal);

        static Attempt Other(int at, Outcome outcome) => new(at, TimeSpan.FromSeconds(at), TimeSpan.FromSeconds(at), outcome);
    }

    /// <summary>What the next event costs is its own.</summary>
    [Fact]
    public void A_gap_ends_with_the_next_event() => Assert.Equal(10, Gap(next: 30).AfterHealing);

    /// <summary>Faults last from 10 to 20 s and from 30 to 35 s; the next comes at 60 s.</summary>
    [Theory]
    [InlineData(5, 50, 30)] // Over both faults.
    [InlineData(15, 33, 10)] // From within the first into the second.
    [InlineData(40, 99, 20)] // It has not answered yet.
    [InlineData(2, 29, 2)] // Over before this fault.
    public void The_wait_for_one_pooler_counts_while_everything_is_healed(int from, int to, double expected)
    {
        SeriesEvent[] faults = [Lasting(10, 20), Lasting(30, 35)];
        IEnumerable<int> ofSlow = Enumerable.Range(0, 60).Where(at => (at <= from || at >= to) && at != 55);
        (string Host, int At)[] answers = [.. Enumerable.Range(0, 60).Select(at => ("node1", at)), .. ofSlow.Select(at => ("node2", at))];

        PoolerGap slowest = faults[1]
            .SlowestPooler(TimeSpan.FromSeconds(60), answers.ToLookup(a => a.Host, a => TimeSpan.FromSeconds(a.At)), faults);

        Assert.Equal(new("node2", expected), slowest);

        static SeriesEvent Lasting(int from, int to) => new("", TimeSpan.FromSeconds(from), TimeSpan.FromSeconds(to));
    }

    [Fact]
    public void A_fault_waits_for_an_election_of_the_managers_and_for_no_other_failure()
    {
        const string Electing = "Error response from daemon: rpc error: code = Unknown desc = The swarm does not have a leader.";

        Assert.True(SeriesHost.IsAccepted(new("docker", 0, "orders_etcd2")));
        Assert.False(SeriesHost.IsAccepted(new("docker", 1, Electing)));
        Assert.Throws<InvalidOperationException>(static () => SeriesHost.IsAccepted(new("docker", 1, "service orders_etcd2 not found")));
    }

    private static FaultResult Series(double worstCase, params SeriesGap[] events)
    {
        SeriesResult series = new(7, 10, EtcdHostPort: false, worstCase, events);
        return Sample.Result(Sample.Run(33)) with { Fault = series.Name(), WorstCase = null, Series = series };
    }

    private static SeriesGap Gap(int next, params Attempt[] ofOthers)
    {
        Ledger ledger = new();
        foreach (double at in (double[])[.. Enumerable.Range(0, 13), .. Enumerable.Range(45, 30)])
            ledger.Add(new((long)at, TimeSpan.FromSeconds(at), TimeSpan.FromSeconds(at), Outcome.Acknowledged));
        SeriesEvent cut = new("host cut off (node1)", TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(20));
        return cut.Until(TimeSpan.FromSeconds(next), ledger.LongestGap, [.. ledger.Attempts, .. ofOthers]);
    }
}
