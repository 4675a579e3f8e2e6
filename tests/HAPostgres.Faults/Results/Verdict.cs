using System.Globalization;

namespace HAPostgres.Faults.Results;

/// <summary>What makes the command fail.</summary>
internal static class Verdict
{
    /// <returns>Nothing where every run was judged and passed.</returns>
    public static IEnumerable<string> Of(FaultResult result)
    {
        if (result.Runs is [])
            yield return $"{result.Fault}: there was no run";
        foreach (string problem in result.Series?.Problems() ?? [])
            yield return $"{result.Fault}{result.Variant()}, at {problem}";
        foreach ((int number, RunResult run) in result.Runs.Index())
        {
            string name = $"{result.Fault}{result.Variant()}, run {number + 1}";
            if (run.NotJudged is { } reason)
            {
                yield return $"{name}: cannot be judged: {reason}";
                continue;
            }
            // Measured to compare with: what it loses is published, and no fault of ours.
            if (result.HandWritten)
                continue;
            if (run.Lost > 0)
                yield return $"{name}: {run.Lost} acknowledged rows are lost";
            if (run.Unasked > 0)
                yield return $"{name}: {run.Unasked} rows are there that were never sent, or were refused";
            if (run.WritesOfTwoPrimaries > 0)
                yield return $"{name}: two primaries took writes at the same time, {run.WritesOfTwoPrimaries} of them the former one";
            foreach (string wrong in run.History?.Wrong ?? [])
                yield return $"{name}: {wrong}";
            UnitsOfWork?[] ours = [run.Units, run.Others.GetValueOrDefault(ApplicationKind.ClientWithEntityFramework)];
            foreach (UnitsOfWork units in ours.OfType<UnitsOfWork>().Where(static u => !u.IsWhole))
                yield return $"{name}: an application on HAPostgres.Client lost {units.Lost} rows, doubled {units.Doubled}, and met "
                    + (units.Exceptions is [] ? "no exception" : string.Join(", ", units.Exceptions.Distinct()));
            foreach (ApplicationKind plain in new[] { ApplicationKind.Npgsql, ApplicationKind.EntityFramework })
            {
                if (run.Others.GetValueOrDefault(plain) is { Lost: > 0 } units)
                    yield return $"{name}: an application on plain {plain} lost {units.Lost} acknowledged rows";
            }
            foreach (string fault in run.DirectoryFaults.Concat(run.ArchiveFaults))
                yield return $"{name}: {fault}";
            if (result.WorstCase is double worst && run.Gaps[result.Compared] > worst)
                yield return string.Create(
                    CultureInfo.InvariantCulture,
                    $"{name}: no write for {run.Gaps[result.Compared]:0.0} s, and the computed worst case "
                        + $"is {worst:0.0} s; the machine's load was {run.Load:0.0} before"
                );
        }
    }
}
