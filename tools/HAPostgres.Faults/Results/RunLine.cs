using System.Globalization;

namespace HAPostgres.Faults.Results;

/// <summary>One run on one line, as soon as it is over.</summary>
internal static class RunLine
{
    public static string Of(Fault fault, int number, RunResult run, TimeSpan wallTime)
    {
        string name = $"{fault.Name} {number} ({wallTime.TotalSeconds:0} s)";
        if (run.NotJudged is { } reason)
            return $"{name}: inconclusive: {reason}";
        string gaps = string.Join(", ", run.Gaps.OrderBy(static g => g.Key).Select(static g => $"{g.Key} {Seconds(g.Value)}"));
        string failures = string.Join(", ", run.Failures.Select(static f => $"{f.Value} x {f.Key}"));
        return $"{name}: {gaps}; "
            + $"{(run.FullRedundancy is double time ? $"redundancy restored after {Seconds(time)}" : "redundancy kept")}; failed: "
            + $"{(failures is "" ? "none" : failures)}; {run.Acknowledged} acknowledged, {run.Lost} lost, {run.Unasked} unexpected, "
            + $"{run.WritesOfTwoPrimaries} by two primaries (two seen for {Seconds(run.TwoPrimariesSeen)}); "
            + (run.History is { } history ? $"{history.Transactions} transactions, {history.Wrong.Count} anomalies; " : "")
            + (
                run.Units is { } units
                    ? $"client: {units.Done} units, {units.Exceptions.Count} exceptions, {units.Lost} lost, {units.Doubled} duplicated, "
                        + $"slowest {Seconds(units.Longest)}; "
                    : ""
            )
            + string.Concat(run.Others.Select(static o => $"{o.Key}: {o.Value}; "))
            + $"{run.Leader} -> {run.Successor}; load {run.Load.ToString("0.0", CultureInfo.InvariantCulture)}"
            + (run.Timeline is { } timeline ? $"; helpers used {timeline.Helpers.Values.Sum()} ms of CPU time" : "")
            + string.Concat(run.Evidence.Concat(run.Violations).Concat(run.History?.Wrong ?? []).Select(static e => $"\n  {e}"));
    }

    private static string Seconds(double seconds) => string.Create(CultureInfo.InvariantCulture, $"{seconds:0.0} s");
}
