using System.Globalization;
using System.Text.Json;
using HAPostgres.Cluster;
using HAPostgres.Faults.Histories;
using HAPostgres.Faults.Results;
using HAPostgres.Faults.Timelines;
using Npgsql;

namespace HAPostgres.Faults.Running;

/// <summary>One run of one fault: from a whole cluster, through the fault, to a whole cluster, and the check of every row.</summary>
/// <param name="phase">See <see cref="FaultTiming.Phase"/>.</param>
internal sealed class FaultRun(FaultCluster cluster, Fault fault, double phase)
{
    /// <summary>Bounds against hanging; what is not over by then cannot be judged.</summary>
    private static readonly TimeSpan s_begin = TimeSpan.FromMinutes(4);
    private static readonly TimeSpan s_whole = TimeSpan.FromMinutes(6);

    /// <summary>The clients keep running for at least this long after the recovery, to detect a late interruption.</summary>
    private static readonly TimeSpan s_settle = TimeSpan.FromSeconds(5);

    /// <summary>The position of etcd's leader is verified this long before the injection.</summary>
    private static readonly TimeSpan s_verify = TimeSpan.FromSeconds(0.5);

    private const string Begin = "waiting for a healthy cluster";

    /// <summary>Never throws but for an end that was asked for: a run that fails is a result of its own.</summary>
    public async Task<RunResult> RunAsync(CancellationToken cancel)
    {
        DateTimeOffset at = DateTimeOffset.UtcNow;
        double load = Load();
        string step = Begin;
        try
        {
            await cluster.UntilWholeAsync(s_begin, cancel);
            Scene scene = await cluster.SceneAsync();
            step = "preparing the fault";
            await using IAsyncDisposable? prepared = fault.Prepare is null ? null : await fault.Prepare(scene);
            if (prepared is not null)
            {
                await cluster.UntilWholeAsync(s_begin, cancel);
                scene = await cluster.SceneAsync();
            }
            step = "starting the clients";
            await using WriterWatch directories = WriterWatch.Start(cluster.Lab);
            await using MemberWatch members = MemberWatch.Start(cluster.Topology, directories.PostgresOn);
            await using MixedWorkload workload = cluster.StartWorkload();
            await using IAsyncDisposable? placed = await scene.PlaceEtcdLeader(fault.EtcdLeader);
            Task<TimeSpan> renewal = RenewalAsync(scene, workload, cancel);
            string[] hosts = [scene.Leader, scene.Synchronous, scene.Other],
                hit = fault.Suffers(scene),
                measured = fault.MeasuredHosts(hosts, hit);
            await using RunClients clients = await RunClients.StartAsync(cluster.Whole, cluster.Lab, hosts, measured, hit);
            scene.Clients = clients;
            TimeSpan renewed = await renewal;
            await using CpuRecording? recording = fault.HasTimeline ? await CpuRecording.StartAsync() : null;

            step = "injecting the fault";
            TimeSpan moment = FaultTiming.Injection(renewed, cluster.Topology.Patroni.LoopWait.TimeSpan, phase, Ledger.Now + s_verify);
            await UntilAsync(moment - s_verify, cancel);
            await scene.VerifyEtcdLeader(fault.EtcdLeader);
            await UntilAsync(moment, cancel);
            TimeSpan injected = Ledger.Now;
            try
            {
                await fault.Inject(scene);
                while (Ledger.Now < injected + fault.Hold && !(fault.EndsAfterFailover && clients.HaveResumed))
                    await Task.Delay(100, cancel);
            }
            finally
            {
                await fault.Heal(scene);
                foreach (IAsyncDisposable begun in scene.Begun)
                    await begun.DisposeAsync();
            }
            TimeSpan over = fault.Lasts ? Ledger.Now : injected;

            step = "waiting for recovery";
            await cluster.UntilWholeAsync(s_whole, cancel);
            await Task.WhenAll(clients.WaitForAll(s_whole), Task.Delay(s_settle, cancel)).WaitAsync(cancel);
            step = "checking the results";
            TimeSpan end = Ledger.Now;
            await clients.StopAsync();
            Timeline? timeline = recording is null
                ? null
                : await TimelineReader.ReadAsync(
                    $"{cluster.Stack.Replace(' ', '-')}-{fault.Name}",
                    scene,
                    measured[0],
                    recording,
                    clients.LongestInterval(Port.Pool, injected, end)
                );
            var checks = await clients.CheckAsync(cluster.Whole.ConnectionString(cluster.Topology.HAProxy.PrimaryPort));
            HistoryResult history = await clients.HistoryAsync(cluster.Whole.ConnectionString(cluster.Topology.HAProxy.PrimaryPort));
            Dictionary<ApplicationKind, UnitsOfWork> units = await clients.UnitsAsync(
                cluster.Whole.ConnectionString(cluster.Topology.HAProxy.PrimaryPort)
            );
            IReadOnlyList<string> stuck = await ArchiveQueue.StuckAsync(scene, cluster.Topology, cancel);
            string[] names = [.. cluster.Topology.Patroni.Members.Select(static m => m.Name)];
            MemberSample[] samples = [.. members.Samples];
            if (names.Any(n => samples.All(s => s.Member != n || s.Answer is null)))
                throw new InvalidOperationException("at least one member never responded");
            return new RunResult
            {
                At = at,
                Load = load,
                Leader = scene.Leader,
                Successor = await scene.LeaderNow(),
                TimelineChanged = clients.TimelineChanged,
                Violations = scene.Violations,
                Gaps = clients.Gaps(injected, end).ToDictionary(static g => g.Key, static g => Math.Round(g.Value.TotalSeconds, 2)),
                Timeline = timeline,
                Failures = clients.Failures(),
                Acknowledged = clients.Writes().Count(static a => a.Outcome == Outcome.Acknowledged),
                Lost = checks.Sum(static c => c.Check.Lost.Count),
                Unasked = checks.Sum(static c => c.Check.Unasked.Count),
                History = history,
                Units = units[ApplicationKind.Client],
                Others = units.Where(static u => u.Key != ApplicationKind.Client).ToDictionary(),
                WritesOfTwoPrimaries = Primaries.LateWrites(clients.Writes()).Count,
                TwoPrimariesSeen = Math.Round(Primaries.TwoSeen(samples).TotalSeconds, 1),
                HealedAfter = fault.Lasts ? Math.Round((over - injected).TotalSeconds, 1) : null,
                FullRedundancy = Redundancy.Since(samples, names, over) is { } time ? Math.Round(time.TotalSeconds, 1) : null,
                Evidence = [.. checks.SelectMany(c => Evidence.Of(c.Writer.Table, c.Writer.Ledger, c.Check, injected)).Take(40)],
                DirectoryFaults = [.. directories.Faults],
                ArchiveFaults = stuck,
            };
        }
        catch (Exception exception)
            when (exception
                    is NpgsqlException
                        or TimeoutException
                        or InvalidOperationException
                        or IOException
                        or HttpRequestException
                        or JsonException
            )
        {
            return RunResult.NotJudgedBecause(at, load, begun: step != Begin, $"{step}: {exception.Message} ({Failure.KindOf(exception)})");
        }
    }

    /// <summary>Waits until the workload runs and an early release is allowed, and returns the moment of the next lease renewal.</summary>
    private static async Task<TimeSpan> RenewalAsync(Scene scene, MixedWorkload workload, CancellationToken cancel)
    {
        await Task.WhenAll(workload.WaitUntilWorking(), scene.UntilEarlyReleaseIsAllowed(cancel)).WaitAsync(cancel);
        return await scene.NextRenewal();
    }

    private static Task UntilAsync(TimeSpan moment, CancellationToken cancel) =>
        Task.Delay(TimeSpan.FromTicks(Math.Max(0, (moment - Ledger.Now).Ticks)), cancel);

    private static double Load() => double.Parse(File.ReadAllText("/proc/loadavg").Split(' ')[0], CultureInfo.InvariantCulture);
}
