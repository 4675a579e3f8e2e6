using System.Globalization;

namespace HAPostgres.Faults.Results;

/// <summary>Generates docs/reliability.md, the manual's summary of the results, from the template reliability.md.</summary>
internal static class ReliabilitySummary
{
    public static IReadOnlyList<string> MainFaults { get; } =
    [
        "switchover",
        "deploy",
        "postmaster-kill",
        "container-kill",
        "container-pause",
        "pgbouncer-kill",
        "host-cut",
        "host-power",
        "replica-host-cut",
        "host-cut-etcd-leader",
        "host-power-etcd-leader",
        "all-hosts-power",
        "etcd-two",
        "disk-hangs",
    ];

    public static string Of(IReadOnlyList<FaultResult> results)
    {
        FaultResult[] product = [.. results.Where(static r => r.IsProduct)];
        return ReliabilityPage
            .Template("reliability.md")
            .Replace("{{downtime}}", DowntimeTables.Comparison(results.Where(static r => r.Release is null)), StringComparison.Ordinal)
            .Replace("{{repetitions}}", Repetitions(results), StringComparison.Ordinal)
            .Replace("{{clients}}", DowntimeTables.Clients(results), StringComparison.Ordinal)
            .Replace("{{falseAlarms}}", DowntimeTables.FalseAlarms(results), StringComparison.Ordinal)
            .Replace("{{totals}}", Totals(product), StringComparison.Ordinal)
            .Replace("{{applications}}", Applications(product.Where(static r => r.Series is null)), StringComparison.Ordinal);
    }

    private static string Repetitions(IEnumerable<FaultResult> results)
    {
        int[] counts =
        [
            .. results
                .Where(static r => r is { HasDefaults: true, Release: null } && MainFaults.Contains(r.Fault))
                .Select(static r => ReliabilityPage.Judged(r).Length)
                .Distinct()
                .Order(),
        ];
        return counts switch
        {
            [] => "No comparison is stored.",
            [1] => "Each fault of the comparison ran once, so the figures do not show the variation between runs.",
            [int count] => $"Each fault of the comparison ran {count} times on each cluster.",
            [int least, .., int most] => $"Each fault of the comparison ran {least} to {most} times on each cluster, as its row states.",
        };
    }

    private static string Totals(FaultResult[] results)
    {
        RunResult[] runs = [.. results.SelectMany(ReliabilityPage.Judged)];
        int failed = results.Sum(static result => result.Runs.Count(run => Verdict.Of(result with { Runs = [run] }).Any()));
        return MatrixTable.Table(
            ["Result", "Count"],
            [
                ["Completed runs", Number(runs.Length)],
                ["Different faults", Number(results.Where(static r => r.Runs.Count > 0).DistinctBy(static r => r.Fault).Count())],
                ["Acknowledged rows lost in these runs, by any client", Number(runs.Sum(LostRows))],
                ["Rows present that were rejected or never sent", Number(runs.Sum(static r => r.Unasked))],
                ["Writes acknowledged by a superseded leader (split-brain)", Number(runs.Sum(static r => r.WritesOfTwoPrimaries))],
                ["Serialization anomalies", Number(runs.Sum(static r => r.History?.Wrong.Count ?? 0))],
                ["[Runs that failed any check](../benchmarks/results/reliability.md#failed-runs), including downtime", Number(failed)],
            ]
        );
    }

    private static int LostRows(RunResult run) => run.Lost + (run.Units?.Lost ?? 0) + run.Others.Values.Sum(static u => u.Lost);

    private static string Applications(IEnumerable<FaultResult> results)
    {
        RunResult[] runs = [.. results.SelectMany(ReliabilityPage.Judged).Where(static r => r.Others.Count > 0)];
        return MatrixTable.Table(
            ["Application", "Runs", "Exceptions", "Lost rows", "Duplicate rows"],
            [
                Cells("HAPostgres.Client, `RunAsync`", ApplicationKind.Client),
                Cells("EF Core with `UseHAPostgres`", ApplicationKind.ClientWithEntityFramework),
                Cells("Plain Npgsql", ApplicationKind.Npgsql),
                Cells("EF Core with `EnableRetryOnFailure`", ApplicationKind.EntityFramework),
            ]
        );

        string[] Cells(string name, ApplicationKind kind)
        {
            UnitsOfWork sum = UnitsOfWork.Sum(runs.Select(r => kind == ApplicationKind.Client ? r.Units! : r.Others[kind]));
            return [name, Number(runs.Length), Number(sum.Exceptions.Count), Number(sum.Lost), Number(sum.Doubled)];
        }
    }

    private static string Number(int value) => value.ToString("N0", CultureInfo.InvariantCulture);
}
