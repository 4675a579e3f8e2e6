using System.Globalization;

namespace HAPostgres.Faults.Results;

/// <summary>The summary's tables of downtime. They include only results with the default configuration.</summary>
internal static class DowntimeTables
{
    private static readonly string[] s_lostLeader =
    [
        "container-pause",
        "host-cut",
        "host-power",
        "host-cut-etcd-leader",
        "host-power-etcd-leader",
    ];

    /// <summary>Returns a table with one column for each stack, and the ratio of HAPostgres to the baseline.</summary>
    public static string Comparison(IEnumerable<FaultResult> results)
    {
        FaultResult[] defaults = [.. results.Where(static r => r.HasDefaults).OrderBy(static r => (r.HandWritten, r.Release))];
        string[] stacks = [.. defaults.Select(static r => r.Stack).Distinct()];
        return MatrixTable.Table(
            ["Fault", "Runs", .. stacks.Select(static stack => $"{stack} (s)"), "Ratio"],
            defaults.Where(static r => r.IsProduct && ReliabilitySummary.MainFaults.Contains(r.Fault)).Select(Cells)
        );

        string[] Cells(FaultResult result)
        {
            FaultResult[] all = [.. defaults.Where(r => r.Fault == result.Fault)];
            int[] runs = [.. all.Select(static r => ReliabilityPage.Judged(r).Length)];
            return
            [
                Title(result),
                runs.Distinct().Count() == 1 ? $"{runs[0]}" : string.Join(", ", runs),
                .. stacks.Select(stack => all.SingleOrDefault(r => r.Stack == stack) is { } r ? Spread(r, Port.Pool) + LostRows(r) : ""),
                Ratio(result, Port.Pool, BaselineOf(result, defaults)),
            ];
        }
    }

    /// <summary>Compares three clients of HAPostgres with the baseline's port 6432.</summary>
    public static string Clients(IReadOnlyList<FaultResult> results)
    {
        return MatrixTable.Table(
            ["Fault", "Baseline, 6432 (s)", "6432 (s)", "Ratio", "5000 (s)", "Ratio", "HAPostgres.Client (s)", "Ratio"],
            results.Where(static r => r is { IsProduct: true, HasDefaults: true } && s_lostLeader.Contains(r.Fault)).Select(Cells)
        );

        string[] Cells(FaultResult result)
        {
            FaultResult? baseline = BaselineOf(result, results);
            Port[] ports = [Port.Pool, Port.Primary, Port.Client];
            return
            [
                Title(result),
                Spread(baseline, Port.Pool),
                .. ports.SelectMany(port => (string[])[Spread(result, port), Ratio(result, port, baseline)]),
            ];
        }
    }

    public static string FalseAlarms(IEnumerable<FaultResult> results) =>
        MatrixTable.Table(
            ["Disturbance", "Runs", "Failovers", "Longest wait on 6432 (s)"],
            from result in results
            where result is { IsProduct: true, HasDefaults: true, KeepsLeader: true }
            let runs = ReliabilityPage.Judged(result)
            select (string[])[Title(result), $"{runs.Length}", $"{runs.Count(static r => r.FailedOver)}", Spread(result, Port.Pool)]
        );

    private static FaultResult? BaselineOf(FaultResult result, IEnumerable<FaultResult> results) =>
        results.SingleOrDefault(r => r is { HandWritten: true, HasDefaults: true } && r.Fault == result.Fault);

    private static string Title(FaultResult result)
    {
        string description = FaultCatalogue.All.Single(f => f.Name == result.Fault).What;
        return char.ToUpperInvariant(description[0]) + description[1..];
    }

    private static double[] Gaps(FaultResult? result, Port port) =>
        result is null ? [] : [.. ReliabilityPage.Judged(result).Select(r => r.Gaps[port]).Order()];

    /// <summary>The median and, if there are several runs, their range.</summary>
    private static string Spread(FaultResult? result, Port port) =>
        Gaps(result, port) switch
        {
            [] => "",
            [double one] => MatrixTable.Seconds(one),
            [double least, .., double most] all =>
                $"**{MatrixTable.Seconds(MatrixTable.Middle(all))}** ({MatrixTable.Seconds(least)} to {MatrixTable.Seconds(most)})",
        };

    private static string Ratio(FaultResult result, Port port, FaultResult? baseline) =>
        (Gaps(result, port), Gaps(baseline, Port.Pool)) is ([_, ..] ours, [_, ..] theirs)
            ? (MatrixTable.Middle(ours) / MatrixTable.Middle(theirs)).ToString("0.00", CultureInfo.InvariantCulture)
            : "";

    private static string LostRows(FaultResult result) =>
        ReliabilityPage.Judged(result).Sum(static r => r.Lost) is > 0 and var lost ? $", {lost} rows lost" : "";
}
