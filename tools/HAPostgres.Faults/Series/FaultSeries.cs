using System.Globalization;
using HAPostgres.Cluster;
using HAPostgres.Faults.Results;
using HAPostgres.Faults.Running;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Faults.Series;

/// <summary>One fault after the other, each healed before the next, on a cluster that is often not redundant yet.</summary>
/// <param name="series">Which one; it has no events yet.</param>
internal sealed class FaultSeries(FaultCluster cluster, SeriesResult series)
{
    /// <summary>Bounds against hanging; what is not over by then cannot be judged.</summary>
    private static readonly TimeSpan s_whole = TimeSpan.FromMinutes(6);

    private readonly List<SeriesGap> _events = [];
    private readonly List<SeriesEvent> _faults = [];

    public async Task<FaultResult> RunAsync(Conditions conditions, CancellationToken cancel)
    {
        Fault fault = new()
        {
            Name = series.Name(),
            What = "a series of random faults",
            Explanation = "",
            Inject = scene => BreakAsync(scene, cancel),
            Hold = TimeSpan.Zero,
            Lasts = true,
            Suffers = static scene => [.. scene.Hosts],
        };
        RunResult run = await new FaultRun(cluster, fault).RunAsync(cancel);
        await Console.Out.WriteLineAsync(RunLine.Of(fault, 1, run), cancel);
        return FaultResult.Of(fault, cluster.Topology.Postgres.Version, null, conditions) with
        {
            Runs = [run],
            Series = series with { Events = _events },
        };
    }

    private async Task BreakAsync(Scene scene, CancellationToken cancel)
    {
        TimeSpan begin = Ledger.Now;
        string leader = scene.Leader;
        await using PoolerWatch poolers = new(cluster);
        foreach (SeriesStep step in SeriesPlan.Of(series.Seed).TakeWhile(_ => (Ledger.Now - begin).TotalMinutes < series.Minutes))
        {
            leader = await LeaderAsync() ?? leader;
            string[] hosts = [leader, .. scene.Hosts.Where(h => h != leader).Order(StringComparer.Ordinal)];
            await TellAsync(scene.Clients!, poolers);
            string who = step.Host == 0 ? $"{leader}, the leader" : hosts[step.Host];
            string what = string.Create(CultureInfo.InvariantCulture, $@"{Ledger.Now - begin:m\:ss} {step.Fault.Name} ({who})");
            _faults.Add(await BreakAsync(step, what, new(scene.Lab, cluster.Topology, hosts[step.Host]), cancel));
            await Task.Delay(step.Pause, cancel);
        }
        await cluster.UntilWholeAsync(s_whole, cancel);
        await TellAsync(scene.Clients!, poolers);
    }

    private static async Task<SeriesEvent> BreakAsync(SeriesStep step, string what, SeriesHost host, CancellationToken cancel)
    {
        TimeSpan injected = Ledger.Now,
            healed;
        try
        {
            await step.Fault.Inject(host);
            if (step.Fault.Heal is not null)
                await Task.Delay(step.Hold, cancel);
        }
        finally
        {
            // The healing also waits until the swarm counts on the host again: clients need not wait for that.
            healed = Ledger.Now;
            if (step.Fault.Heal is { } heal)
                await heal(host);
        }
        return new(what, injected, healed);
    }

    private async Task TellAsync(RunClients clients, PoolerWatch poolers)
    {
        if (_faults is not [.., SeriesEvent last])
            return;
        SeriesGap gap = last.Until(Ledger.Now, (from, to) => clients.Gaps(from, to)[Port.Pool], clients.Writes()) with
        {
            SlowestPooler = last.SlowestPooler(Ledger.Now, poolers.Answers, _faults),
        };
        await Console.Out.WriteLineAsync(gap.ToString());
        _events.Add(gap);
    }

    /// <summary>The host that leads by now; null where none does.</summary>
    private async Task<string?> LeaderAsync()
    {
        MemberView? leader = (await cluster.Whole.Members())
            .EnumerateArray()
            .Select(static m => MemberView.From(m, isStandby: false))
            .FirstOrDefault(static m => m.IsLeader);
        return cluster.Topology.Patroni.Members.SingleOrDefault(m => m.Name == leader?.Name)?.Host;
    }
}
