using HAPostgres.Faults.Results;
using Xunit;

namespace HAPostgres.Faults;

public class VerdictTests
{
    [Fact]
    public void A_run_without_a_fault_of_its_own_passes() => Assert.Empty(Verdict.Of(Sample.Result(Sample.Run())));

    [Fact]
    public void A_lost_row_is_said() => Says("2 acknowledged rows were lost", Sample.Run() with { Lost = 2 });

    [Fact]
    public void An_unasked_row_is_said() => Says("1 unexpected rows", Sample.Run() with { Unasked = 1 });

    [Fact]
    public void Two_writers_are_said() => Says("split-brain: 3", Sample.Run() with { WritesOfTwoPrimaries = 3 });

    [Fact]
    public void A_history_that_is_not_serializable_is_said() =>
        Says("serialization anomaly: a -> b -> a", Sample.Run() with { History = new(9, ["serialization anomaly: a -> b -> a"], []) });

    [Fact]
    public void What_replicas_show_is_no_fault() =>
        Assert.Empty(Verdict.Of(Sample.Result(Sample.Run() with { History = new(9, [], ["no order"]) })));

    [Theory]
    [InlineData("timeout", 0, 0)]
    [InlineData(null, 1, 0)]
    [InlineData(null, 0, 1)]
    public void What_an_application_on_the_client_sees_is_said(string? exception, int lost, int doubled) =>
        Says(
            $"lost {lost} rows, duplicated {doubled}, and received {exception ?? "no exception"}",
            Sample.Run() with
            {
                Units = new(9, exception is null ? [] : [exception], lost, doubled, 1),
            }
        );

    [Fact]
    public void Only_applications_without_the_client_may_see_exceptions_and_duplicates()
    {
        UnitsOfWork seen = new(9, ["timeout"], 1, 2, 1);
        Says(
            "lost 1 rows, duplicated 2, and received timeout",
            Sample.Run() with
            {
                Others = new Dictionary<ApplicationKind, UnitsOfWork> { [ApplicationKind.ClientWithEntityFramework] = seen },
            }
        );
        RunResult others = Sample.Run() with
        {
            Others = new Dictionary<ApplicationKind, UnitsOfWork>
            {
                [ApplicationKind.Npgsql] = seen with { Lost = 0 },
                [ApplicationKind.EntityFramework] = seen with { Lost = 0 },
            },
        };
        Assert.Empty(Verdict.Of(Sample.Result(others)));
    }

    [Theory]
    [InlineData(nameof(ApplicationKind.Npgsql))]
    [InlineData(nameof(ApplicationKind.EntityFramework))]
    public void A_row_that_a_plain_driver_acknowledged_and_lost_fails_the_run(string driver) =>
        Says(
            $"plain {driver} lost 2 acknowledged rows",
            Sample.Run() with
            {
                Others = new Dictionary<ApplicationKind, UnitsOfWork> { [Enum.Parse<ApplicationKind>(driver)] = new(9, [], 2, 0, 1) },
            }
        );

    [Fact]
    public void Two_servers_on_one_directory_are_said() =>
        Says("two containers on x", Sample.Run() with { DirectoryFaults = ["two containers on x"] });

    [Fact]
    public void WAL_that_is_not_archived_any_more_is_said() =>
        Says("has not archived 5 files", Sample.Run() with { ArchiveFaults = ["the member on x has not archived 5 files"] });

    [Fact]
    public void A_gap_above_the_computed_worst_case_is_said() =>
        Says("no write for 31.0 s, but the computed worst case is 30.0 s", Sample.Run(gap: 31));

    [Fact]
    public void A_run_that_could_not_be_judged_has_not_passed() =>
        Says("inconclusive: the check: no answer", RunResult.NotJudgedBecause(DateTimeOffset.UnixEpoch, 1, true, "the check: no answer"));

    [Fact]
    public void A_fault_that_was_never_run_has_not_passed() => Assert.Single(Verdict.Of(Sample.Result()));

    [Theory]
    [InlineData("node1", false, 0)]
    [InlineData("node1", true, 1)]
    [InlineData("node2", false, 1)]
    public void A_false_alarm_fails_the_run(string successor, bool timelineChanged, int problems)
    {
        RunResult run = Sample.Run() with { Successor = successor, TimelineChanged = timelineChanged };

        Assert.Equal(problems, Verdict.Of(Sample.Result(run) with { KeepsLeader = true }).Count());
    }

    [Fact]
    public void A_violation_that_the_fault_found_fails_the_run() =>
        Says("released early", Sample.Run() with { Violations = ["released early"] });

    private static void Says(string problem, RunResult run)
    {
        // The first run is fine: the second one is named.
        string said = Assert.Single(Verdict.Of(Sample.Result(Sample.Run(), run)));
        Assert.Contains("run 2", said, StringComparison.Ordinal);
        Assert.Contains(problem, said, StringComparison.Ordinal);
    }
}
