using System.Globalization;
using HAPostgres.Cluster;
using HAPostgres.Faults.Results;
using HAPostgres.Faults.Running;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Faults.Series;

/// <summary>One step after the other, each healed before the next, on a cluster that is often not redundant yet.</summary>
/// <param name="series">Which one; it has no events yet.</param>
internal sealed class FaultSeries(FaultCluster cluster, SeriesResult series)
{
    /// <summary>Bounds against hanging; what is not over by then cannot be judged.</summary>
    private static readonly TimeSpan s_whole = TimeSpan.FromMinutes(6);

    /// <summary>A pause ends early if clients have been able to write for this long.</summary>
    private static readonly TimeSpan s_steady = TimeSpan.FromSeconds(5);

    private readonly List<SeriesGap> _events = [];

    /// <summary>The first fault of each step. It lasts as long as the step.</summary>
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
        RunResult run = await new FaultRun(cluster, fault, phase: 0).RunAsync(cancel);
        await Console.Out.WriteLineAsync(RunLine.Of(fault, 1, run, DateTimeOffset.UtcNow - run.At), cancel);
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
        IReadOnlyList<SeriesEvent> last = [];
        await using PoolerWatch poolers = new(cluster);
        foreach (
            SeriesStep step in SeriesPlan.Of(series.Seed).TakeWhile(_ => !series.IsOver(Ledger.Now - begin, _events.Count + last.Count))
        )
        {
            // Overlapping faults give each of the three members a role.
            if (step.Faults.Count > 1)
                await cluster.Whole.WaitUntilHealthy(s_whole).WaitAsync(cancel);
            MemberView[] members = await MembersAsync();
            leader = HostOf(members.FirstOrDefault(static m => m.IsLeader)) ?? leader;
            string[] hosts = [leader, .. scene.Hosts.Where(h => h != leader).Order(StringComparer.Ordinal)];
            await TellAsync(last, scene.Clients!, poolers);
            bool mayWait = step.Faults.Count > 1 || members.Count(static m => m.IsSynchronous && m.State == "streaming") < hosts.Length - 1;
            last = [.. (await BreakAsync(step, hosts, begin, cancel)).Select(e => e with { MayWait = mayWait })];
            _faults.Add(last[0]);
            await PauseAsync(step.Pause, scene.Clients!, cancel);
        }
        await cluster.UntilWholeAsync(s_whole, cancel);
        await TellAsync(last, scene.Clients!, poolers);
    }

    /// <param name="hosts">The leader's host is the first.</param>
    private async Task<IEnumerable<SeriesEvent>> BreakAsync(SeriesStep step, string[] hosts, TimeSpan begin, CancellationToken cancel)
    {
        List<(SeriesFault Fault, SeriesHost Host, string What, TimeSpan At)> injected = [];
        TimeSpan healed;
        try
        {
            foreach ((SeriesFault fault, int index, TimeSpan hold) in step.Faults)
            {
                SeriesHost host = new(cluster.Lab, cluster.Topology, hosts[index], hosts[0]);
                string who = index > 0 ? host.Name : $"{host.Name}, the leader{(injected is [] ? "" : await LagAsync(injected[0].Host))}";
                string what = string.Create(CultureInfo.InvariantCulture, $@"{Ledger.Now - begin:m\:ss} {fault.Name} ({who})");
                injected.Add((fault, host, what, Ledger.Now));
                await fault.Inject(host);
                if (fault.Heal is not null)
                    await Task.Delay(hold, cancel);
            }
        }
        finally
        {
            // The healing also waits until the swarm counts on the host again: clients need not wait for that.
            healed = Ledger.Now;
            foreach ((SeriesFault fault, SeriesHost host, _, _) in injected)
                await (fault.Heal?.Invoke(host) ?? Task.CompletedTask);
        }
        return injected.Select(f => new SeriesEvent(f.What, f.At, healed));
    }

    private static async Task PauseAsync(TimeSpan longest, RunClients clients, CancellationToken cancel)
    {
        TimeSpan begin = Ledger.Now;
        while (Ledger.Now - begin < longest && (Ledger.Now - begin < s_steady || !IsSteady()))
            await Task.Delay(TimeSpan.FromSeconds(1), cancel);

        bool IsSteady() => clients.Gaps(Ledger.Now - s_steady, Ledger.Now)[Port.Pool] < s_steady / 2;
    }

    private async Task TellAsync(IEnumerable<SeriesEvent> ofStep, RunClients clients, PoolerWatch poolers)
    {
        foreach (SeriesEvent fault in ofStep)
        {
            SeriesGap gap = fault.Until(Ledger.Now, (from, to) => clients.Gaps(from, to)[Port.Pool], clients.Writes()) with
            {
                SlowestPooler = fault.SlowestPooler(Ledger.Now, poolers.Answers, _faults),
            };
            await Console.Out.WriteLineAsync(gap.ToString());
            _events.Add(gap);
        }
    }

    private async Task<string> LagAsync(SeriesHost replica) =>
        (await MembersAsync()).FirstOrDefault(m => m.Name == replica.PatroniMember)?.ReceiveLag is long bytes
            ? $", with {replica.Name} {bytes >> 20} MB behind"
            : $", with an unknown lag of {replica.Name}";

    private async Task<MemberView[]> MembersAsync() =>
        [.. (await cluster.Whole.Members()).EnumerateArray().Select(static m => MemberView.From(m, isStandby: false))];

    private string? HostOf(MemberView? member) => cluster.Topology.Patroni.Members.SingleOrDefault(m => m.Name == member?.Name)?.Host;
}
