using System.Globalization;

namespace HAPostgres.Faults.Results;

/// <summary>docs/reliability.md: what is measured and how, from reliability.md beside the program, with the figures put in.</summary>
internal static class ReliabilityPage
{
    private static readonly string[] s_columns =
    [
        "fault",
        "runs",
        "6432",
        "5000",
        "new on 6432",
        "new on 5000",
        "reads on 5001",
        "redundant again",
        "computed worst case",
    ];

    public static string Of(IReadOnlyList<FaultResult> results)
    {
        using Stream stream = typeof(ReliabilityPage).Assembly.GetManifestResourceStream("reliability.md")!;
        using StreamReader reader = new(stream);
        ILookup<bool, FaultResult> atRandom = results.ToLookup(static r => r.Series is not null);
        return reader
            .ReadToEnd()
            .Replace("{{sums}}", Sums([.. results.Where(static r => !r.HandWritten).SelectMany(Judged)]), StringComparison.Ordinal)
            .Replace("{{applications}}", Applications([.. atRandom[false]]), StringComparison.Ordinal)
            .Replace("{{tables}}", Tables([.. atRandom[false]]), StringComparison.Ordinal)
            .Replace("{{series}}", MatrixTable.OfSeries(atRandom[true]), StringComparison.Ordinal)
            .Replace("{{problems}}", Problems(results), StringComparison.Ordinal)
            .Replace("{{machines}}", Machines(results), StringComparison.Ordinal)
            .Replace("{{faults}}", Faults(), StringComparison.Ordinal);
    }

    private static RunResult[] Judged(FaultResult result) => [.. result.Runs.Where(static r => r.NotJudged is null)];

    private static string Sums(RunResult[] runs) =>
        $"In {runs.Length} runs {runs.Sum(static r => r.Lost)} acknowledged rows were lost, {runs.Sum(static r => r.Unasked)} rows were "
        + $"there that had been refused or never sent, {runs.Sum(static r => r.WritesOfTwoPrimaries)} were acknowledged by a former leader "
        + $"after a new one had acknowledged some, and {runs.Sum(static r => r.History?.Wrong.Count ?? 0)} results of transactions fitted "
        + "into no order."
        + Units([.. runs.Where(static r => r.Units is not null)]);

    private static string Units(RunResult[] runs) =>
        runs is []
            ? ""
            : $"\n\n`RunAsync` of HAPostgres.Client, in {runs.Length} of the runs: {runs.Sum(static r => r.Units!.Done)} units of "
                + $"work, {runs.Sum(static r => r.Units!.Exceptions.Count)} exceptions, {runs.Sum(static r => r.Units!.Lost)} rows lost, "
                + $"{runs.Sum(static r => r.Units!.Doubled)} doubled. Clients without it met "
                + $"{runs.Sum(static r => r.Failures.Values.Sum())} failed statements in the same runs.";

    /// <summary>One row for each fault whose runs had an application of every kind.</summary>
    private static string Applications(IReadOnlyList<FaultResult> results)
    {
        (string Fault, RunResult[] Runs)[] rows =
        [
            .. results
                .Where(static r => !r.HandWritten)
                .GroupBy(static r => $"`{r.Fault}`{r.Variant()}")
                .Select(static g => (g.Key, g.SelectMany(Judged).Where(static r => r.Others.Count > 0).ToArray()))
                .Where(static r => r.Item2 is not []),
        ];
        return rows is []
            ? "No run had them yet."
            : MatrixTable.Table(
                [
                    "fault",
                    "runs",
                    "`RunAsync`",
                    "`SaveChanges` with `UseHAPostgres`",
                    "Npgsql alone",
                    "`SaveChanges` with `EnableRetryOnFailure`",
                ],
                rows.Append(("all", [.. rows.SelectMany(static r => r.Runs)]))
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
            results.GroupBy(static r => $"{r.Version}{r.Variant()}").Select(static v => $"PostgreSQL {v.Key}:\n\n{Table([.. v])}")
        );

    private static string Table(FaultResult[] results)
    {
        ILookup<bool, FaultResult> stacks = results.ToLookup(static r => r.HandWritten);
        Dictionary<string, FaultResult> handWritten = stacks[true].ToDictionary(static r => r.Fault);
        return handWritten.Count == 0
            ? MatrixTable.Table(s_columns, stacks[false].Select(Cells))
            : MatrixTable.Table(
                [.. s_columns, "hand-written stack, 6432"],
                stacks[false]
                    .Select(r => Cells(r).Append(handWritten.TryGetValue(r.Fault, out FaultResult? other) ? HandWritten(other) : ""))
            );
    }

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

    private static string HandWritten(FaultResult result)
    {
        RunResult[] judged = Judged(result);
        int lost = judged.Sum(static r => r.Lost);
        return Median(judged.Select(static r => r.Gaps[Port.Pool])) + (lost > 0 ? $", {lost} rows lost" : "");
    }

    private static string Median(IEnumerable<double> values) =>
        values.ToArray() is [_, ..] all ? MatrixTable.Seconds(MatrixTable.Middle(all)) : "";

    private static string Problems(IReadOnlyList<FaultResult> results)
    {
        string[] problems = [.. results.SelectMany(Verdict.Of)];
        return problems is []
            ? ""
            : $"\n\nWhat did not pass:\n\n{string.Join('\n', problems.Select(static p => $"- {p.ReplaceLineEndings(" ").Trim()}"))}";
    }

    private static string Machines(IReadOnlyList<FaultResult> results) =>
        string.Join(
            "; ",
            results
                .GroupBy(static r => (r.Conditions.Cores, r.Conditions.MemoryGigabytes, r.Conditions.Kernel))
                .Select(static machine =>
                {
                    RunResult[] runs = [.. machine.SelectMany(static r => r.Runs)];
                    return string.Create(
                        CultureInfo.InvariantCulture,
                        $"{machine.Key.Cores} cores, {machine.Key.MemoryGigabytes} GB, kernel {machine.Key.Kernel}, from "
                            + $"{runs.Min(static r => r.At):d MMMM yyyy} to {runs.Max(static r => r.At):d MMMM yyyy}, load before a run "
                            + $"{runs.Min(static r => r.Load):0.0} to {runs.Max(static r => r.Load):0.0}"
                    );
                })
        );

    private static string Faults() => string.Join('\n', FaultCatalogue.All.Select(static f => $"- `{f.Name}`: {f.What}. {f.Explanation}"));
}
