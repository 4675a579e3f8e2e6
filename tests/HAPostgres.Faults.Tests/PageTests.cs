using HAPostgres.Faults.Results;
using Xunit;

namespace HAPostgres.Faults;

public class PageTests
{
    [Theory]
    [InlineData("20.0", 20.0)]
    [InlineData("**3.0** (5.0, 1.0, 3.0)", 5.0, 1.0, 3.0)]
    [InlineData("**2.0** (1.0, 3.0)", 1.0, 3.0)]
    [InlineData("-")]
    public void All_runs_stand_beside_their_median(string text, params double[] runs) => Assert.Equal(text, MatrixTable.Median(runs));

    [Fact]
    public void A_row_has_every_column()
    {
        string row = MatrixTable.Of([Sample.Result(Sample.Run(19.94), Sample.Run(22))]).Split('\n')[2];

        const string Gap = "**21.0** (19.9, 22.0)";
        Assert.Equal(
            $"| `host-cut` | 2 | {Gap} | {Gap} | {Gap} | {Gap} | {Gap} | {Gap} | 3, 3 | **12.5** (12.5, 12.5) | 0, 0, 0, - | 30.0 |",
            row
        );
    }

    [Fact]
    public void The_page_has_medians_with_the_hand_written_stack_beside_ours()
    {
        FaultResult handWritten = Sample.Result(Sample.Run(40), Sample.Run(44) with { Lost = 3 }) with { HandWritten = true };

        string page = ReliabilityPage.Of([Sample.Result(Sample.Run(19), Sample.Run(22), Sample.Run(20)), handWritten]);

        Assert.Contains("| Computed worst case | Baseline, 6432 | Baseline, 5000 |\n", page, StringComparison.Ordinal);
        Assert.Contains(
            "| `host-cut` | 3 | 20.0 | 20.0 | 20.0 | 20.0 | 20.0 | 20.0 | 12.5 | 30.0 | **42.0** (40.0, 44.0), 3 rows lost | 42.0 |\n",
            page,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void The_page_has_what_applications_saw_of_each_fault()
    {
        UnitsOfWork unseen = new(9, [], 0, 0, 20);
        RunResult run = Sample.Run() with
        {
            Units = unseen,
            Others = new Dictionary<ApplicationKind, UnitsOfWork>
            {
                [ApplicationKind.ClientWithEntityFramework] = unseen,
                [ApplicationKind.Npgsql] = new(9, ["timeout", "57P01"], 0, 0, 5),
                [ApplicationKind.EntityFramework] = new(9, [], 1, 2, 5),
            },
        };

        string page = ReliabilityPage.Of([Sample.Result(run, run, Sample.Run())]);

        Assert.Contains("| `host-cut` | 2 | 0 | 0 | 4 exceptions | 0 exceptions, 2 lost, 4 duplicated |\n", page, StringComparison.Ordinal);
        Assert.Contains("| Total | 2 | 0 | 0 |", page, StringComparison.Ordinal);
    }

    [Fact]
    public void Transaction_pooling_has_a_table_of_its_own()
    {
        string page = ReliabilityPage.Of([Sample.Result(Sample.Run(19)), Sample.Result(Sample.Run(31)) with { TransactionPooling = true }]);

        Assert.Matches(@"(?s)PostgreSQL 17\n.*\| 19\.0 \|.*PostgreSQL 17, transaction pooling\n.*\| 31\.0 \|", page);
        Assert.Contains("- host-cut, transaction pooling, run 1: no write for 31.0 s", page, StringComparison.Ordinal);
    }

    [Fact]
    public void A_run_that_was_not_judged_is_told_and_counts_for_nothing()
    {
        FaultResult result = Sample.Result(
            Sample.Run(),
            RunResult.NotJudgedBecause(DateTimeOffset.UnixEpoch, 1, true, "the check: no answer")
        );

        Assert.Contains("| 1, and 1 inconclusive | 20.0 |", MatrixTable.Of([result]), StringComparison.Ordinal);
        Assert.Contains("| 1 of 2 | 20.0 |", ReliabilityPage.Of([result]), StringComparison.Ordinal);
        Assert.Contains("- host-cut, run 2: inconclusive: the check: no answer\n", ReliabilityPage.Of([result]), StringComparison.Ordinal);
    }

    [Fact]
    public void Results_are_read_as_they_were_written()
    {
        string text = ResultsFile.Text([Sample.Result(Sample.Run() with { HealedAfter = 31.4 })]);

        Assert.Equal(text, ResultsFile.Text(ResultsFile.Read(text)));
    }

    [Fact]
    public void What_did_not_pass_stands_on_the_page()
    {
        string page = ReliabilityPage.Of([Sample.Result(Sample.Run(gap: 31), Sample.Run() with { Lost = 2 })]);

        Assert.Contains(
            "- host-cut, run 1: no write for 31.0 s, but the computed worst case is 30.0 s (load average before the run: 1.5)\n",
            page,
            StringComparison.Ordinal
        );
        Assert.Contains("- host-cut, run 2: 2 acknowledged rows were lost\n", page, StringComparison.Ordinal);
    }

    [Fact]
    public void A_fault_without_a_judged_run_has_no_figure()
    {
        RunResult run = RunResult.NotJudgedBecause(DateTimeOffset.UnixEpoch, 1, true, "the check: no answer");

        Assert.EndsWith("| - | - | - | - | - | - | - | - | 30.0 |", MatrixTable.Of([Sample.Result(run)]), StringComparison.Ordinal);
    }

    /// <summary>The page is made of the figures beside it, and of nothing else.</summary>
    [Fact]
    public void The_published_page_is_that_of_the_published_figures() =>
        Assert.Equal(ReliabilityPage.Of(ResultsFile.Read(File.ReadAllText(ResultsFile.JsonPath))), File.ReadAllText(ResultsFile.PagePath));
}
