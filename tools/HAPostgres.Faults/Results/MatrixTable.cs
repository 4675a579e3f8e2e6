using System.Globalization;

namespace HAPostgres.Faults.Results;

/// <summary>What a run of the matrix ends with: medians, and all runs beside them.</summary>
internal static class MatrixTable
{
    private static readonly string[] s_columns =
    [
        "Fault",
        "Runs",
        "6432",
        "5000",
        "New on 6432",
        "New on 5000",
        "Reads on 5001",
        "HAPostgres.Client",
        "Errors",
        "Redundancy restored",
        "Lost, unexpected, split-brain, anomalies",
        "Computed worst case",
    ];

    public static string Of(IEnumerable<FaultResult> results) => Table(s_columns, results.Select(Cells));

    /// <summary>One row for each series of faults at random.</summary>
    public static string OfSeries(IEnumerable<FaultResult> results) =>
        Table(
            [
                "Series",
                "Faults",
                "Longest downtime",
                "Longest after repair",
                "Slowest pooler",
                "Rows acknowledged",
                "Lost",
                "`RunAsync` exceptions",
                "Rows of `RunAsync`, plain Npgsql",
                "Load",
            ],
            results.Select(static result =>
                (result.Series!.Events, result.Runs[0]) is ([_, ..] events, { NotJudged: null } run)
                    ?
                    [
                        SeriesName(result),
                        $"{events.Count}",
                        Seconds(run.Gaps[Port.Pool]),
                        Seconds(events.Max(static e => e.AfterHealing)),
                        result.Series.SlowestPooler() is double pooler ? Seconds(pooler) : "",
                        $"{run.Acknowledged}",
                        $"{run.Lost}",
                        $"{run.Units?.Exceptions.Count}",
                        $"{run.Units?.Done}, {run.Others.GetValueOrDefault(ApplicationKind.Npgsql)?.Done}",
                        Seconds(run.Load),
                    ]
                    : (string[])[SeriesName(result), "inconclusive"]
            )
        );

    private static string SeriesName(FaultResult result) => $"`{result.Fault}`, PostgreSQL {result.Version}{result.Variant()}";

    public static string Table(IReadOnlyCollection<string> columns, IEnumerable<IEnumerable<string>> rows) =>
        string.Join('\n', [Row(columns), Row(columns.Select(static _ => "---")), .. rows.Select(Row)]);

    /// <exception cref="InvalidOperationException">There is no value.</exception>
    public static double Middle(IEnumerable<double> values)
    {
        double[] ordered = [.. values.Order()];
        return ordered is []
            ? throw new InvalidOperationException("no value")
            : (ordered[(ordered.Length - 1) / 2] + ordered[ordered.Length / 2]) / 2;
    }

    public static string Seconds(double seconds) => seconds.ToString("0.0", CultureInfo.InvariantCulture);

    /// <summary>The median and, where there is more than one run, all of them.</summary>
    public static string Median(IEnumerable<double> values)
    {
        double[] all = [.. values];
        return all switch
        {
            [] => "-",
            [double one] => Seconds(one),
            _ => $"**{Seconds(Middle(all))}** ({string.Join(", ", all.Select(Seconds))})",
        };
    }

    private static string[] Cells(FaultResult result)
    {
        RunResult[] judged = [.. result.Runs.Where(static r => r.NotJudged is null)];
        int missing = result.Runs.Count - judged.Length;
        return
        [
            $"`{result.Fault}`",
            missing == 0 ? $"{judged.Length}" : $"{judged.Length}, and {missing} inconclusive",
            .. Enum.GetValues<Port>().Select(p => Median(judged.Select(r => r.Gaps[p]))),
            judged is [] ? "-" : string.Join(", ", judged.Select(static r => r.Failures.Values.Sum())),
            judged is [] ? "-"
            : judged.All(static r => r.FullRedundancy is null) ? "kept"
            : Median(judged.Select(static r => r.FullRedundancy ?? 0)),
            judged is []
                ? "-"
                : $"{Sum(static r => r.Lost)}, {Sum(static r => r.Unasked)}, {Sum(static r => r.WritesOfTwoPrimaries)}, {Order(judged)}",
            result.WorstCase is double worst ? $"{Seconds(worst)}{(result.Compared == Port.NewPrimary ? " (new on 5000)" : "")}" : "-",
        ];

        int Sum(Func<RunResult, int> count) => judged.Sum(count);
    }

    private static string Order(RunResult[] judged) =>
        judged.All(static r => r.History is null) ? "-" : $"{judged.Sum(static r => r.History?.Wrong.Count ?? 0)}";

    private static string Row(IEnumerable<string> cells) => $"| {string.Join(" | ", cells)} |";
}
