using HAPostgres.Cluster;
using HAPostgres.Faults.Results;
using HAPostgres.Faults.Series;

namespace HAPostgres.Faults.Running;

/// <summary>Deploys each cluster that the arguments require, runs its faults, and stores and judges the results.</summary>
internal sealed class Matrix(Conditions conditions, ResultsFile file)
{
    private readonly OrderedDictionary<(string Fault, string Stack), FaultResult> _results = [];

    /// <returns>0 if every run was conclusive and passed, or else 1.</returns>
    public async Task<int> RunAsync(Arguments arguments, CancellationToken cancel)
    {
        if (arguments.Resume)
            await ResumeAsync(arguments);
        Dictionary<string, int> due = [];
        foreach (Arguments deployment in arguments.Deployments())
        {
            int runs = due[deployment.Stack] = due.GetValueOrDefault(deployment.Stack) + deployment.Runs;
            if (deployment.Faults.All(fault => Conclusive(_results.GetValueOrDefault((fault, deployment.Stack))) >= runs))
                continue;
            await Console.Out.WriteLineAsync($"Deploying {deployment.Stack}", cancel);
            await using RunningCluster running = await RunningCluster.DeployAsync(deployment, cancel);
            if (deployment.DuringRotation)
                await HalfRotation.BeginAsync(running.Cluster);
            if (deployment.Seed is int first)
                await RunSeriesAsync(running.Cluster, deployment, first, cancel);
            else
                await RunFaultsAsync(running.Cluster, deployment, runs, arguments.Runs, cancel);
            if (deployment.DuringRotation)
                await HalfRotation.EndAsync(running.Cluster);
        }
        foreach (IGrouping<string, FaultResult> stack in _results.Values.GroupBy(static r => r.Stack))
        {
            await Console.Out.WriteLineAsync($"\n{stack.Key}:", cancel);
            await Console.Out.WriteLineAsync(arguments.Seed is null ? MatrixTable.Of(stack) : MatrixTable.OfSeries(stack), cancel);
        }
        string[] problems = [.. _results.Values.SelectMany(Verdict.Of)];
        foreach (string problem in problems)
            await Console.Error.WriteLineAsync($"faults.sh: {problem}", cancel);
        return problems is [] ? 0 : 1;
    }

    private async Task ResumeAsync(Arguments arguments)
    {
        foreach (FaultResult result in file.Results.Where(r => r.Version == arguments.Version && arguments.Faults.Contains(r.Fault)))
        {
            if (result is { TransactionPooling: false, DuringRotation: false } && await result.Conditions.HasProductOfAsync(conditions))
                _results[(result.Fault, result.Stack)] = result;
        }
    }

    private async Task RunSeriesAsync(FaultCluster cluster, Arguments arguments, int firstSeed, CancellationToken cancel)
    {
        double worstCase = RecoveryEstimate.Of(cluster.Topology).HostLost.TimeSpan.TotalSeconds;
        await RaiseHeartbeatAsync(cluster.Lab, cancel);
        foreach (int seed in Enumerable.Range(firstSeed, arguments.Runs))
        {
            SeriesResult series = new(seed, arguments.Minutes, arguments.EtcdHostPort, worstCase, []) { Faults = arguments.FaultCount };
            FaultResult result = Store(await new FaultSeries(cluster, series).RunAsync(conditions, cancel), arguments);
            if (Verdict.Of(result).Any() || result.Series!.SlowestPooler() > worstCase)
                await KeepLogsAsync(cluster, $"random-{seed}");
            if (!result.Runs[0].Begun)
                return;
        }
    }

    /// <param name="runs">The number of runs that each fault has at the end of this deployment.</param>
    /// <param name="allRuns">The number of runs of each fault on all deployments of this stack.</param>
    private async Task RunFaultsAsync(FaultCluster cluster, Arguments arguments, int runs, int allRuns, CancellationToken cancel)
    {
        RecoveryEstimate estimate = RecoveryEstimate.Of(cluster.Topology);
        foreach (Fault fault in FaultCatalogue.All.Where(f => arguments.Faults.Contains(f.Name)))
        {
            FaultResult result = _results.GetValueOrDefault((fault.Name, arguments.Stack))
                ?? FaultResult.Of(fault, arguments.Version, WorstCase.Of(fault, estimate), conditions);
            // One inconclusive run is repeated. It remains in the results, and fails the command.
            for (int attempts = runs - Conclusive(result) + 1; attempts > 0 && Conclusive(result) < runs; attempts--)
            {
                RunResult run = await new FaultRun(cluster, fault, FaultTiming.Phase(Conclusive(result), allRuns)).RunAsync(cancel);
                result = Store(result with { Runs = [.. result.Runs, run] }, arguments);
                await Console.Out.WriteLineAsync(RunLine.Of(fault, result.Runs.Count, run, DateTimeOffset.UtcNow - run.At), cancel);
                if (run.NotJudged is null && Verdict.Of(result with { Runs = [run] }).Any())
                    await KeepLogsAsync(cluster, $"{fault.Name}-{result.Runs.Count}");
                if (!run.Begun)
                {
                    await Console.Error.WriteLineAsync("faults.sh: the cluster did not recover, so its remaining runs are skipped", cancel);
                    return;
                }
            }
        }
    }

    private static int Conclusive(FaultResult? result) => result is null ? 0 : ReliabilityPage.Judged(result).Length;

    /// <summary>Writes the file after each run, so that an interruption loses no result.</summary>
    private FaultResult Store(FaultResult result, Arguments arguments)
    {
        result = result with
        {
            HandWritten = arguments.HandWritten,
            Release = arguments.Release,
            TransactionPooling = arguments.TransactionPooling,
            DuringRotation = arguments.DuringRotation,
        };
        file.Write(result);
        return _results[(result.Fault, result.Stack)] = result;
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
}
