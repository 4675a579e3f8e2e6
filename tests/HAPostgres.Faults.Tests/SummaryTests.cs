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

        Assert.Contains("| 3, 1 | **20.0** (19.0 to 22.0) | 40.0 | 0.50 |\n", page, StringComparison.Ordinal);
        Assert.Contains("ran 1 to 3 times", page, StringComparison.Ordinal);
        Assert.DoesNotContain("29.0", page, StringComparison.Ordinal);
    }

    [Fact]
    public void Each_client_is_compared_with_the_pool_of_the_baseline()
    {
        string page = ReliabilitySummary.Of([Sample.Result(Run(4, 5, 8)), Sample.Result(Run(20, 30, 40)) with { HandWritten = true }]);

        Assert.Contains("| 20.0 | 4.0 | 0.20 | 5.0 | 0.25 | 8.0 | 0.40 |\n", page, StringComparison.Ordinal);

        static RunResult Run(double pool, double primary, double client) =>
            Sample.Run() with
            {
                Gaps = new Dictionary<Port, double>
                {
                    [Port.Pool] = pool,
                    [Port.Primary] = primary,
                    [Port.Client] = client,
                },
            };
    }

    [Fact]
    public void False_alarms_are_counted()
    {
        FaultResult result = Sample.Result(Sample.Run(1), Sample.Run(3) with { Successor = "node1" }) with
        {
            Fault = "bulk-load",
            KeepsLeader = true,
        };

        Assert.Contains("on the leader | 2 | 1 | **2.0** (1.0 to 3.0) |\n", ReliabilitySummary.Of([result]), StringComparison.Ordinal);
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
