using System.Diagnostics;

namespace HAPostgres.Qualification;

/// <summary>Runs scenarios on one cluster. If a scenario or a check fails, the next scenario gets a new cluster.</summary>
/// <param name="directory">Receives the results file, and a directory of the same name with a log for each scenario.</param>
internal sealed class Runner(ITestBed bed, string directory, ResultsPage page, TextWriter output)
{
    public async Task<Results> Run(Part part, string commit)
    {
        Results results = new(commit, DateTimeOffset.UtcNow, part.Name, [.. part.Scenarios.Select(static s => new ScenarioResult(s.Name))]);
        string logs = Directory.CreateDirectory(Path.Combine(directory, part.Name)).FullName;
        var total = Stopwatch.StartNew();
        // If the run is killed, the file must not show the results of an earlier run.
        results.Save($"{logs}.json");
        foreach ((int index, Scenario scenario) in part.Scenarios.Index())
        {
            string path = Path.Combine(logs, $"{scenario.Name}.log");
            await using StreamWriter log = new(path) { AutoFlush = true };
            bed.Log = TextWriter.Synchronized(log);
            ScenarioResult result = results.Scenarios[index] = await Run(scenario, results);
            results.Seconds = (int)total.Elapsed.TotalSeconds;
            results.Save($"{logs}.json");
            string details = results.Engine is null ? "No cluster was deployed" : $"Engine {results.Engine}";
            page.Record(scenario.Name, result.Result == Verdict.Passed, commit, result.Seconds!.Value, details);
            string verdict = result.Result == Verdict.Passed ? "passed" : "failed";
            output.WriteLine($"{verdict} {scenario.Name} ({result.Seconds} s; {index + 1} of {part.Scenarios.Count})");
            if (result.Error is not null)
                output.WriteLine($"  {result.Error}\n  The log is in {path}");
        }
        return results;
    }

    private async Task<ScenarioResult> Run(Scenario scenario, Results results)
    {
        Stopwatch clock = new();
        Interruption[] interruptions = [];
        Exception? error = await Attempt(async () =>
        {
            if (bed.Deployed is null || (scenario.Needs is not null && scenario.Needs != bed.Deployed))
            {
                Origin origin = scenario.Needs ?? new();
                output.WriteLine($"Deploying a new cluster with {origin.Commit ?? "the checkout"} and PostgreSQL {origin.Version}");
                await bed.Discard();
                results.Engine = await bed.Deploy(origin);
            }
            clock.Start();
            await bed.Run(scenario);
            interruptions = await bed.Check();
        });
        int seconds = (int)clock.Elapsed.TotalSeconds;
        string? failure = error is null ? Judge(scenario, interruptions) : error.Message.Split('\n')[0];
        if (failure is null)
            return new(scenario.Name, Verdict.Passed, seconds);
        await Attempt(bed.Diagnose);
        // After an undeclared interruption, the checks have shown that the cluster is healthy.
        if (error is not null)
            await bed.Discard();
        return new(scenario.Name, Verdict.Failed, seconds, failure);
    }

    /// <summary>Logs all interruptions.</summary>
    /// <returns>The failure, or null if the scenario has declared all of them.</returns>
    private string? Judge(Scenario scenario, Interruption[] interruptions)
    {
        Clients interrupted = interruptions.Aggregate(Clients.None, static (all, i) => all | i.Client);
        bed.Log.WriteLine($"Interrupted: {interrupted}. Declared: {scenario.MayInterrupt}.");
        foreach (Interruption interruption in interruptions)
            bed.Log.WriteLine($"  {interruption}");
        Interruption[] undeclared =
        [
            .. interruptions.Where(i => !scenario.MayInterrupt.HasFlag(i.Client)).DistinctBy(static i => i.Client),
        ];
        if (undeclared is [])
            return null;
        string failure = $"undeclared interruption of {string.Join("; ", undeclared.AsEnumerable())}";
        bed.Log.WriteLine($"FAILED: {failure}");
        return failure;
    }

    /// <returns>The exception, which is also logged.</returns>
    private async Task<Exception?> Attempt(Func<Task> work)
    {
        try
        {
            await work();
            return null;
        }
        catch (Exception error)
        {
            bed.Log.WriteLine($"FAILED: {error}");
            return error;
        }
    }
}
