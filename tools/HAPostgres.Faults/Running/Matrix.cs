using HAPostgres.Cluster;
using HAPostgres.Faults.Results;
using HAPostgres.Faults.Series;

namespace HAPostgres.Faults.Running;

/// <summary>The whole command: deploys, runs every fault as often as asked, writes what came out, and judges it.</summary>
internal static class Matrix
{
    /// <returns>0 where every run was judged and passed, 1 otherwise.</returns>
    public static async Task<int> RunAsync(Arguments arguments, CancellationToken cancel)
    {
        Conditions conditions = await Conditions.ReadAsync();
        ResultsFile file = ResultsFile.Open();
        await using RunningCluster running = await RunningCluster.DeployAsync(arguments, cancel);
        RecoveryEstimate estimate = RecoveryEstimate.Of(running.Cluster.Topology);
        List<FaultResult> results = [];
        if (arguments.DuringRotation)
            await HalfRotation.BeginAsync(running.Cluster);
        if (arguments.Seed is int first)
        {
            await RaiseHeartbeatAsync(running.Cluster.Lab, cancel);
            foreach (int seed in Enumerable.Range(first, arguments.Runs).TakeWhile(_ => results.All(static r => r.Runs[0].Begun)))
            {
                SeriesResult series = new(seed, arguments.Minutes, arguments.EtcdHostPort, estimate.HostLost.TimeSpan.TotalSeconds, []);
                FaultResult result = await new FaultSeries(running.Cluster, series).RunAsync(conditions, cancel);
                results.Add(result with { TransactionPooling = arguments.TransactionPooling, DuringRotation = arguments.DuringRotation });
                file.Write(results[^1]);
                if (Verdict.Of(result).Any() || result.Series!.SlowestPooler() > series.WorstCase)
                    await KeepLogsAsync(running.Cluster, $"random-{seed}");
            }
            await Console.Out.WriteLineAsync($"\n{MatrixTable.OfSeries(results)}");
            return await JudgeAsync(results, arguments, running.Cluster);
        }
        bool whole = true;
        foreach (Fault fault in FaultCatalogue.All.Where(f => arguments.Faults.Contains(f.Name)))
        {
            FaultResult result = FaultResult.Of(fault, arguments.Version, WorstCase.Of(fault, estimate), conditions) with
            {
                HandWritten = arguments.HandWritten,
                TransactionPooling = arguments.TransactionPooling,
                DuringRotation = arguments.DuringRotation,
            };
            results.Add(result);
            for (int run = 1; run <= arguments.Runs && whole; run++)
            {
                RunResult next = await new FaultRun(running.Cluster, fault).RunAsync(cancel);
                whole = next.Begun;
                result = result with { Runs = [.. result.Runs, next] };
                results[^1] = result;
                // After each: what was measured is kept when the next one is interrupted.
                file.Write(result);
                await Console.Out.WriteLineAsync(RunLine.Of(fault, run, next));
                if (next.NotJudged is null && Verdict.Of(result with { Runs = [next] }).Any())
                    await KeepLogsAsync(running.Cluster, $"{fault.Name}-{run}");
            }
        }
        await Console.Out.WriteLineAsync($"\n{MatrixTable.Of(results)}");
        return await JudgeAsync(results, arguments, running.Cluster);
    }

    private static async Task KeepLogsAsync(FaultCluster cluster, string name) =>
        await Console.Out.WriteLineAsync(
            $"logs: {await ContainerLogs.KeepAsync(cluster.Lab, cluster.Topology.Hosts.Select(static h => h.Name), name)}"
        );

    /// <summary>As setup advises: with Swarm's own, a host that was cut off for 10 s has its tasks replaced when it is back.</summary>
    private static async Task RaiseHeartbeatAsync(Lab lab, CancellationToken cancel)
    {
        (await lab.Docker("node1", "swarm", "update", "--dispatcher-heartbeat", "30s")).Succeeded();
        // The hosts learn of it by the answer to one.
        await Task.Delay(TimeSpan.FromSeconds(15), cancel);
    }

    private static async Task<int> JudgeAsync(IEnumerable<FaultResult> results, Arguments arguments, FaultCluster cluster)
    {
        List<string> problems = [.. results.SelectMany(Verdict.Of)];
        foreach (string problem in problems)
            await Console.Error.WriteLineAsync($"faults.sh: {problem}");
        if (arguments.DuringRotation)
            await HalfRotation.EndAsync(cluster);
        return problems.Count == 0 ? 0 : 1;
    }
}
