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
                yield return $"{name}: inconclusive: {reason}";
                continue;
            }
            // The losses of a stack that is measured for comparison are published, but do not fail the command.
            if (!result.IsProduct)
                continue;
            if (result.KeepsLeader && run.FailedOver)
                yield return $"{name}: false alarm: the leader or its timeline changed ({run.Leader} -> {run.Successor})";
            if (run.Lost > 0)
                yield return $"{name}: {run.Lost} acknowledged rows were lost";
            if (run.Unasked > 0)
                yield return $"{name}: {run.Unasked} unexpected rows were found (rejected or never sent)";
            if (run.WritesOfTwoPrimaries > 0)
                yield return $"{name}: split-brain: {run.WritesOfTwoPrimaries} writes were acknowledged by a former leader";
            foreach (string wrong in run.History?.Wrong ?? [])
                yield return $"{name}: {wrong}";
            UnitsOfWork?[] ours = [run.Units, run.Others.GetValueOrDefault(ApplicationKind.ClientWithEntityFramework)];
            // The client's retries are sized for one failover, so a longer wait for a member can end in an exception.
            bool waited = result.Series is { } series && series.Events.Any(static e => e.MayWait) && run.Gaps[Port.Pool] > series.WorstCase;
            foreach (UnitsOfWork units in ours.OfType<UnitsOfWork>().Where(u => waited ? u.Lost + u.Doubled > 0 : !u.IsWhole))
                yield return $"{name}: an application on HAPostgres.Client lost {units.Lost} rows, duplicated {units.Doubled}, "
                    + "and received "
                    + (units.Exceptions is [] ? "no exception" : string.Join(", ", units.Exceptions.Distinct()));
            foreach (ApplicationKind plain in new[] { ApplicationKind.Npgsql, ApplicationKind.EntityFramework })
            {
                if (run.Others.GetValueOrDefault(plain) is { Lost: > 0 } units)
                    yield return $"{name}: an application on plain {plain} lost {units.Lost} acknowledged rows";
            }
            foreach (string fault in run.DirectoryFaults.Concat(run.ArchiveFaults).Concat(run.Violations))
                yield return $"{name}: {fault}";
            if (result.WorstCase is double worst && run.Gaps[result.Compared] > worst)
                yield return string.Create(
                    CultureInfo.InvariantCulture,
                    $"{name}: no write for {run.Gaps[result.Compared]:0.0} s, but the computed worst case "
                        + $"is {worst:0.0} s (load average before the run: {run.Load:0.0})"
                );
        }
    }
}
