using HAPostgres.Faults.Results;
using Xunit;

namespace HAPostgres.Faults;

public class SummaryTests
{
    [Fact]
    public void The_main_faults_exist() => Assert.Empty(ReliabilitySummary.MainFaults.Except(FaultCatalogue.Names));

    [Fact]
    public void Downtime_is_the_median_of_the_default_configuration()
    {
        FaultResult other = Sample.Result(Sample.Run(29));

        string page = ReliabilitySummary.Of([
            Sample.Result(Sample.Run(19), Sample.Run(22), Sample.Run(20)),
            Sample.Result(Sample.Run(40)) with
            {
                HandWritten = true,
            },
            other with
            {
                Version = 18,
            },
            other with
            {
                TransactionPooling = true,
            },
            other with
            {
                DuringRotation = true,
            },
        ]);

        Assert.Contains("| **20.0** (19.0, 22.0, 20.0) | 40.0 |\n", page, StringComparison.Ordinal);
        Assert.DoesNotContain("29.0", page, StringComparison.Ordinal);
    }

    [Fact]
    public void Totals_include_every_client_and_exclude_the_baseline()
    {
        RunResult run = Sample.Run() with
        {
            Lost = 1,
            Units = new(9, [], 2, 0, 1),
            Others = new Dictionary<ApplicationKind, UnitsOfWork>
            {
                [ApplicationKind.ClientWithEntityFramework] = new(9, [], 0, 0, 1),
                [ApplicationKind.Npgsql] = new(9, ["timeout", "57P01"], 4, 3, 1),
                [ApplicationKind.EntityFramework] = new(9, [], 0, 0, 1),
            },
        };

        string page = ReliabilitySummary.Of([Sample.Result(run, Sample.Run()), Sample.Result(run) with { HandWritten = true }]);

        Assert.Contains("| Completed runs | 2 |", page, StringComparison.Ordinal);
        Assert.Matches(@"rows lost.* \| 7 \|", page);
        Assert.Matches(@"#failed-runs.* \| 1 \|", page);
        Assert.Contains("Npgsql | 1 | 2 | 4 | 3 |", page, StringComparison.Ordinal);
    }

    [Fact]
    public void The_README_quotes_the_published_figures()
    {
        string[] rows =
        [
            .. File.ReadLines(Path.Combine(Cluster.Repository.Root, "README.md"))
                .Where(static l => l.StartsWith('|') && l.Any(char.IsAsciiDigit)),
        ];

        Assert.NotEmpty(rows);
        Assert.Empty(rows.Except(File.ReadLines(ResultsFile.SummaryPath)));
    }

    [Fact]
    public void The_published_summary_is_up_to_date() =>
        Assert.Equal(
            ReliabilitySummary.Of(ResultsFile.Read(File.ReadAllText(ResultsFile.JsonPath))),
            File.ReadAllText(ResultsFile.SummaryPath)
        );
}
