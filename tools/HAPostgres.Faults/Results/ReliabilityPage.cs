using System.Globalization;

namespace HAPostgres.Faults.Results;

/// <summary>Generates benchmarks/results/reliability.md, the full results, from the template results.md.</summary>
internal static class ReliabilityPage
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
        "Redundancy restored",
        "Computed worst case",
    ];

    public static string Of(IReadOnlyList<FaultResult> results)
    {
        ILookup<bool, FaultResult> atRandom = results.Where(static r => r.Release is null).ToLookup(static r => r.Series is not null);
        return Template("results.md")
            .Replace("{{applications}}", Applications([.. atRandom[false]]), StringComparison.Ordinal)
            .Replace("{{tables}}", Tables([.. atRandom[false]]), StringComparison.Ordinal)
            .Replace(
                "{{series}}",
                atRandom.Contains(true) ? MatrixTable.OfSeries(atRandom[true]) : "No series is stored.",
                StringComparison.Ordinal
            )
            .Replace("{{problems}}", Problems(results), StringComparison.Ordinal)
            .Replace("{{machines}}", Machines(results), StringComparison.Ordinal)
            .Replace("{{faults}}", Faults(), StringComparison.Ordinal);
    }

    /// <summary>Generates benchmarks/results/timelines.md.</summary>
    public static string Timelines(IReadOnlyList<FaultResult> results) =>
        Template("timelines.md")
            .Replace(
                "{{downtime}}",
                ReliabilitySummary.Downtime(results.Where(static r => r.Runs.Any(static run => run.Timeline is not null))),
                StringComparison.Ordinal
            )
            .Replace("{{tables}}", TimelineTables.Of(results), StringComparison.Ordinal);

    public static string Template(string name)
    {
        using StreamReader reader = new(typeof(ReliabilityPage).Assembly.GetManifestResourceStream(name)!);
        return reader.ReadToEnd();
    }

    public static RunResult[] Judged(FaultResult result) => [.. result.Runs.Where(static r => r.NotJudged is null)];

    /// <summary>One row for each fault whose runs had an application of every kind.</summary>
    private static string Applications(IReadOnlyList<FaultResult> results)
    {
        (string Fault, RunResult[] Runs)[] rows =
        [
            .. results
                .Where(static r => r.IsProduct)
                .GroupBy(static r => $"`{r.Fault}`{r.Variant()}")
                .Select(static g => (g.Key, g.SelectMany(Judged).Where(static r => r.Others.Count > 0).ToArray()))
                .Where(static r => r.Item2 is not []),
        ];
        return rows is []
            ? "No run has included these applications."
            : MatrixTable.Table(
                [
                    "Fault",
                    "Runs",
                    "`RunAsync`",
                    "`SaveChanges` with `UseHAPostgres`",
                    "Plain Npgsql",
                    "`SaveChanges` with `EnableRetryOnFailure`",
                ],
                rows.Append(("Total", [.. rows.SelectMany(static r => r.Runs)]))
                    .Select(static r =>
                        (string[])
                            [
                                r.Item1,
                                $"{r.Item2.Length}",
                                $"{UnitsOfWork.Sum(r.Item2.Select(static run => run.Units!))}",
                                .. Enum.GetValues<ApplicationKind>()
                                    .Where(static k => k != ApplicationKind.Client)
                                    .Select(k => $"{UnitsOfWork.Sum(r.Item2.Select(run => run.Others[k]))}"),
                            ]
                    )
            );
    }

    private static string Tables(IReadOnlyList<FaultResult> results) =>
        string.Join(
            "\n\n",
            results.GroupBy(static r => $"{r.Version}{r.Variant()}").Select(static v => $"### PostgreSQL {v.Key}\n\n{Table([.. v])}")
        );

    private static string Table(FaultResult[] results)
    {
        ILookup<bool, FaultResult> stacks = results.ToLookup(static r => r.HandWritten);
        Dictionary<string, FaultResult> handWritten = stacks[true].ToDictionary(static r => r.Fault);
        return handWritten.Count == 0
            ? MatrixTable.Table(s_columns, stacks[false].Select(Cells))
            : MatrixTable.Table(
                [.. s_columns, "Baseline, 6432", "Baseline, 5000"],
                stacks[false].Select(r => Cells(r).Concat(BaselineCells(handWritten.GetValueOrDefault(r.Fault))))
            );
    }

    private static string[] BaselineCells(FaultResult? result) =>
        result is null ? ["", ""] : [PoolDowntime(result), Median(Judged(result).Select(static r => r.Gaps[Port.Primary]))];

    private static IEnumerable<string> Cells(FaultResult result)
    {
        RunResult[] judged = Judged(result);
        string worst = result.WorstCase is double seconds ? MatrixTable.Seconds(seconds) : "";
        return
        [
            $"`{result.Fault}`",
            judged.Length == result.Runs.Count ? $"{judged.Length}" : $"{judged.Length} of {result.Runs.Count}",
            .. Enum.GetValues<Port>().Select(p => Median(judged.Select(r => r.Gaps[p]))),
            judged.All(static r => r.FullRedundancy is null) ? "" : Median(judged.Select(static r => r.FullRedundancy ?? 0)),
            result.Compared == Port.NewPrimary ? $"{worst} (new on 5000)" : worst,
        ];
    }

    public static string PoolDowntime(FaultResult result)
    {
        RunResult[] judged = Judged(result);
        int lost = judged.Sum(static r => r.Lost);
        return MatrixTable.Median(judged.Select(static r => r.Gaps[Port.Pool])) + (lost > 0 ? $", {lost} rows lost" : "");
    }

    private static string Median(IEnumerable<double> values) =>
        values.ToArray() is [_, ..] all ? MatrixTable.Seconds(MatrixTable.Middle(all)) : "";

    private static string Problems(IReadOnlyList<FaultResult> results)
    {
        string[] problems = [.. results.SelectMany(Verdict.Of)];
        return problems is []
            ? "All runs passed."
            : string.Join('\n', problems.Select(static p => $"- {p.ReplaceLineEndings(" ").Trim()}"));
    }

    private static string Machines(IReadOnlyList<FaultResult> results) =>
        string.Join(
            '\n',
            results
                .GroupBy(static r => (r.Conditions.Cores, r.Conditions.MemoryGigabytes, r.Conditions.Kernel))
                .Select(static machine =>
                {
                    RunResult[] runs = [.. machine.SelectMany(static r => r.Runs)];
                    return string.Create(
                        CultureInfo.InvariantCulture,
                        $"- {machine.Key.Cores} cores, {machine.Key.MemoryGigabytes} GB, kernel {machine.Key.Kernel}, from "
                            + $"{runs.Min(static r => r.At):d MMMM yyyy} to {runs.Max(static r => r.At):d MMMM yyyy}, initial load average "
                            + $"{runs.Min(static r => r.Load):0.0} to {runs.Max(static r => r.Load):0.0}"
                    );
                })
        );

    /// <summary>Faults with the same explanation share a paragraph.</summary>
    private static string Faults() =>
        string.Join(
            "\n\n",
            FaultCatalogue
                .All.GroupBy(static f => f.Explanation)
                .Select(static g => $"{string.Join('\n', g.Select(static f => $"- `{f.Name}`: {f.What}."))}\n\n  {g.Key}")
        );
}
