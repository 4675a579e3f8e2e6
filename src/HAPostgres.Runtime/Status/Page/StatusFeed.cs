using System.Runtime.CompilerServices;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Workflows;

namespace HAPostgres.Runtime.Status.Page;

/// <summary>Looks at the cluster, for all browsers together, and hands each of them what was seen last.</summary>
/// <remarks>
/// What managers and Patroni say at once is looked at every second; what takes one-shot services, after an event and every five
/// minutes. Findings are worked out again from both after each look.
/// </remarks>
/// <param name="inSwarm">Whether this runs in a container of the swarm, which reaches the swarm's own ports as a host does.</param>
internal sealed class StatusFeed(CommandContext context, bool inSwarm = false)
{
    private const int EventsKept = 50;

    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    /// <summary>Where each look at Patroni takes a one-shot service.</summary>
    private static readonly TimeSpan s_pauseInside = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan s_pauseOfExamination = TimeSpan.FromMinutes(1);

    /// <summary>Added to it without an event: an examination starts more than a dozen containers beside etcd and PostgreSQL.</summary>
    private static readonly TimeSpan s_quiet = TimeSpan.FromMinutes(4);

    /// <summary>A manager answers in milliseconds, or is gone.</summary>
    private static readonly ScaledLimit s_limit = ScaledLimit.Docker(TimeSpan.FromSeconds(5));

    /// <summary>A one-shot service answers in some seconds; what was seen before is marked as old where it does not.</summary>
    private static readonly ScaledLimit s_limitInside = ScaledLimit.Docker(TimeSpan.FromSeconds(20));

    /// <summary>How often a browser gets a sign of life. The page takes the connection for lost after twice as long.</summary>
    private static readonly TimeSpan s_sign = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private readonly StateReader _reader = new(context);
    private TaskCompletionSource _changed = NewChange();
    private Observation<ClusterState> _examined = Observation.NotYet<ClusterState>();
    private int _browsers;

    public ClusterTopology Topology => context.Topology;

    public PageState State { get; private set; } = Empty(context);

    private bool HasBrowsers => Volatile.Read(ref _browsers) > 0;

    /// <summary>
    /// The newest state, and every later one; who reads slowly misses those between. Without a new one the same comes again, by which a
    /// browser knows that the program is there.
    /// </summary>
    public async IAsyncEnumerable<PageState> StatesAsync([EnumeratorCancellation] CancellationToken cancel)
    {
        Interlocked.Increment(ref _browsers);
        try
        {
            while (true)
            {
                (PageState state, Task next) = Newest();
                yield return state;
                await Task.WhenAny(Wait.CompletionAsync(next), Wait.CompletionAsync(Task.Delay(s_sign, context.Clock, cancel)));
                cancel.ThrowIfCancellationRequested();
            }
        }
        finally
        {
            Interlocked.Decrement(ref _browsers);
        }
    }

    /// <summary>Looks only while a browser shows the page, until it is cancelled. The next one is shown nothing old.</summary>
    public async Task WhileShownAsync(CancellationToken cancel)
    {
        while (true)
        {
            await Wait.UntilAsync(context.Clock, TimeSpan.MaxValue, () => Task.FromResult(HasBrowsers), cancel);
            await Wait.FirstAsync(cancel, WatchAsync, ExamineAsync, UntilNobodyLooksAsync);
            lock (_lock)
                (State, _examined) = (Empty(context), Observation.NotYet<ClusterState>());
        }
    }

    /// <summary>A page that is loaded again is back within a moment.</summary>
    private async Task UntilNobodyLooksAsync(CancellationToken cancel)
    {
        while (await Wait.UntilAsync(context.Clock, 2 * s_sign, () => Task.FromResult(HasBrowsers), cancel))
            await Task.Delay(s_sign, context.Clock, cancel);
    }

    private static PageState Empty(CommandContext context) => new() { Cluster = context.Topology.Name, At = context.Clock.GetUtcNow() };

    private (PageState State, Task Next) Newest()
    {
        lock (_lock)
            return (State, _changed.Task);
    }

    /// <summary>Looks at what answers at once, until it is cancelled.</summary>
    public async Task WatchAsync(CancellationToken cancel)
    {
        while (true)
        {
            Observation<ClusterState> look = await Observation.OfAsync(() => WithMembersAsync(cancel), cancel);
            Publish(look.IsSeen(out ClusterState? state, out string? reason) ? (s, at) => Seen(s, state, at) : (s, _) => Unseen(s, reason));
            await Task.Delay(context.Observer.PortsFailed ? s_pauseInside : s_pause, context.Clock, cancel);
        }
    }

    private async Task<ClusterState> WithMembersAsync(CancellationToken cancel)
    {
        ClusterState swarm = await WithinAsync(s_limit, _reader.SwarmAsync, cancel);
        if (swarm.Services.Count == 0)
            return swarm;
        // The ports first, also where they failed a moment ago: in a failover they do, and come back before a one-shot service ends.
        Observation<ClusterView> members = await Observation.TryAsync(() => context.Observer.LookAtPortsAsync(cancel), cancel);
        if (!members.IsSeen(out _, out _))
            members = await Observation.TryAsync(() => WithinAsync(s_limitInside, context.Observer.LookAsync, cancel), cancel);
        return swarm with { Members = members };
    }

    private async Task<T> WithinAsync<T>(ScaledLimit limit, Func<CancellationToken, Task<T>> look, CancellationToken cancel)
    {
        using CancellationTokenSource timeout = new(context.Scale.Of(limit), context.Clock);
        using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancel);
        return await look(end.Token);
    }

    private PageState Seen(PageState last, ClusterState state, DateTimeOffset at)
    {
        StatusReport report = StatusReport.Of(Topology, state);
        return last with
        {
            Nodes = last.Nodes.Next(Observation.Seen(report.Nodes), at),
            Tasks = last.Tasks.Next(Observation.Seen(report.Tasks), at),
            Failures = last.Failures.Next(Observation.Seen(report.Failures), at),
            Members = last.Members.Next(report.Members, at),
            Findings = last.Findings.Next(
                _examined.IsSeen(out ClusterState? examined, out string? reason)
                    ? Observation.Seen<IReadOnlyList<PageFinding>>([.. Findings(examined, state)])
                    : Observation.NotSeen<IReadOnlyList<PageFinding>>(_examined.IsAsked ? reason : PagePart<PageFinding>.NotYet.Unseen!),
                at
            ),
        };
    }

    private static PageState Unseen(PageState last, string reason) =>
        last with
        {
            Nodes = last.Nodes with { Unseen = reason },
            Tasks = last.Tasks with { Unseen = reason },
            Failures = last.Failures with { Unseen = reason },
            Members = last.Members with { Unseen = reason },
            Findings = last.Findings with { Unseen = reason },
        };

    /// <param name="state">Newer than the examination, without what only that read.</param>
    private IEnumerable<PageFinding> Findings(ClusterState examined, ClusterState state)
    {
        ClusterState merged = examined.WithSwarmOf(state) with { Members = state.Members };
        return Diagnosis
            .Findings.Grouped(Diagnosis.Findings.Of(Topology, merged))
            .Select(static f => new PageFinding(f.SeverityName, f.Where, f.What, f.Remedy));
    }

    /// <summary>Looks at all else, until it is cancelled.</summary>
    public async Task ExamineAsync(CancellationToken cancel)
    {
        while (true)
        {
            DateTimeOffset began = context.Clock.GetUtcNow();
            Observation<ClusterState> examined = await Observation.OfAsync(
                () => new Examination(context, Examination.ForPage | (inSwarm ? 0 : StateParts.OpenPorts)).RunAsync(cancel),
                cancel
            );
            Observation<ClusterState> measured = examined.IsSeen(out ClusterState? result, out _)
                ? await Observation.OfAsync(
                    () => new StateReader(context).WithClusterAsync(result, StateParts.Measurements, TimeSpan.Zero, cancel),
                    cancel
                )
                : examined;
            Publish(
                (last, at) =>
                {
                    _examined = examined;
                    return Measured(last, measured, at);
                }
            );
            await Task.Delay(s_pauseOfExamination, context.Clock, cancel);
            if (measured.IsSeen(out _, out _))
                await Wait.UntilAsync(context.Clock, s_quiet, () => Task.FromResult(State.Events.Any(e => e.At >= began)), cancel);
        }
    }

    private PageState Measured(PageState last, Observation<ClusterState> state, DateTimeOffset at)
    {
        Observation<StatusReport> look = state.Select(s => StatusReport.Of(Topology, s));
        return last with
        {
            Etcd = last.Etcd.Next(Part(static r => r.Etcd), at),
            Standby = last.Standby.Next(Part(static r => r.Standby), at),
            Pools = last.Pools.Next(Part(static r => r.Pools), at),
            Connections = last.Connections.Next(Part(static r => r.Connections), at),
            Use = last.Use.Next(Part(static r => r.Use), at),
            Backups = last.Backups.Next(Part(static r => r.Backups), at),
            Gaps = last.Gaps.Next(state.Select(static s => s.Unmeasured), at),
            Objectives = last.Objectives.Next(
                Part(r => Observation.Seen<IReadOnlyList<ObjectiveStatus>>([.. ObjectiveStatus.Of(Topology, r, state.Known!.Database)])),
                at
            ),
            Certificates = last.Certificates.Next(Part(static r => r.Certificates), at),
        };

        Observation<IReadOnlyList<T>> Part<T>(Func<StatusReport, Observation<IReadOnlyList<T>>> part) =>
            look.IsSeen(out StatusReport? report, out string? reason) ? part(report) : Observation.NotSeen<IReadOnlyList<T>>(reason);
    }

    private void Publish(Func<PageState, DateTimeOffset, PageState> look)
    {
        TaskCompletionSource changed;
        lock (_lock)
        {
            DateTimeOffset at = context.Clock.GetUtcNow();
            PageState next = look(State, at) with { At = at };
            State = next with { Events = [.. PageEvent.Between(State, next).Reverse().Concat(State.Events).Take(EventsKept)] };
            (changed, _changed) = (_changed, NewChange());
        }
        changed.SetResult();
    }

    private static TaskCompletionSource NewChange() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
