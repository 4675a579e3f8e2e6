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
            .Replace("{{downtime}}", Downtime(results.Where(static r => r.Release is null)), StringComparison.Ordinal)
            .Replace("{{totals}}", Totals(product), StringComparison.Ordinal)
            .Replace("{{applications}}", Applications(product.Where(static r => r.Series is null)), StringComparison.Ordinal);
    }

    /// <summary>Returns a table with one column for each stack.</summary>
    public static string Downtime(IEnumerable<FaultResult> results)
    {
        FaultResult[] defaults = [.. results.Where(static r => r.HasDefaults)];
        string[] stacks = [.. defaults.OrderBy(static r => (r.HandWritten, r.Release)).Select(static r => r.Stack).Distinct()];
        return MatrixTable.Table(
            ["Fault", .. stacks.Select(static stack => $"{stack} (s)")],
            defaults.Where(static r => r.IsProduct && MainFaults.Contains(r.Fault)).Select(Cells)
        );

        string[] Cells(FaultResult result)
        {
            string description = FaultCatalogue.All.Single(f => f.Name == result.Fault).What;
            return
            [
                char.ToUpperInvariant(description[0]) + description[1..],
                .. stacks
                    .Select(stack => defaults.SingleOrDefault(r => r.Stack == stack && r.Fault == result.Fault))
                    .Select(static r => r is null ? "" : ReliabilityPage.PoolDowntime(r)),
            ];
        }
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
