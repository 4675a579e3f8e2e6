using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Patroni;

/// <summary>When a cluster is healthy: one leader runs, and every other member of the manifest streams from it and has caught up.</summary>
internal static class ClusterHealth
{
    /// <summary>More is not caught up. A busy leader is always some bytes ahead.</summary>
    private const long CaughtUp = 1 << 20;

    private static readonly IReadOnlySet<string> s_nobody = new HashSet<string>();

    public static Task<ClusterView> WaitAsync(CommandContext context, CancellationToken cancel) => WaitAsync(context, s_nobody, cancel);

    /// <summary>Does not wait for a member that an unfinished upgrade keeps stopped.</summary>
    /// <param name="away">Other members that are not awaited.</param>
    public static async Task<ClusterView> WaitForUnfencedAsync(
        CommandContext context,
        CancellationToken cancel,
        params IEnumerable<string> away
    )
    {
        var members = MemberServices.Of(context.Topology, await context.Swarm.ServicesAsync(context.Topology.Name, cancel));
        return await WaitAsync(context, members.Where(static m => m.IsFenced).Select(static m => m.Name).Union(away).ToHashSet(), cancel);
    }

    /// <param name="away">Names of members that may be away.</param>
    public static async Task<ClusterView> WaitAsync(CommandContext context, IReadOnlySet<string> away, CancellationToken cancel)
    {
        ClusterView? healthy = null;
        string? missing = null;
        WaitProgress progress = new(context.Report, context.Clock);
        await Wait.UntilAsync(
            context.Clock,
            context.Options.Timeout,
            async () =>
            {
                Observation<ClusterView> now = await context.Observer.LookAsync(cancel);
                missing = Missing(context.Topology, now, away);
                progress.Report(missing);
                return missing is null && now.IsSeen(out healthy, out _);
            },
            cancel
        );
        if (healthy is null)
            throw new DeployException(
                ExitCode.TimedOut,
                $"The cluster is not healthy after {context.Options.Timeout.TotalSeconds:0} s: {missing}.",
                "Run 'status' and 'doctor' to find the cause. A member that is restarting or copying data may still catch up."
            );
        context.Report.Detail("members", string.Join("; ", healthy.Members));
        return healthy;
    }

    /// <returns>What is missing, or why it could not be read; null where all of it is there.</returns>
    public static string? Missing(ClusterTopology topology, Observation<ClusterView> look, IReadOnlySet<string> away) =>
        look.IsSeen(out ClusterView? view, out string? reason)
            ? Missing(topology, view, away)
            : $"the cluster state could not be read: {reason}";

    /// <returns>What is missing; null where nothing is.</returns>
    public static string? Missing(ClusterTopology topology, ClusterView view) => Missing(topology, view, s_nobody);

    /// <param name="away">Names of members that may be away. One that leads, or follows, and is not in the manifest is no matter
    /// either.</param>
    /// <returns>What is missing; null where nothing is.</returns>
    public static string? Missing(ClusterTopology topology, ClusterView view, IReadOnlySet<string> away) =>
        Lacking(topology, view, away)?.Text;

    /// <returns>The member of the manifest that is not where it should be; null where it is no single one, or nothing was seen.</returns>
    public static string? Suspect(ClusterTopology topology, Observation<ClusterView> look, IReadOnlySet<string> away) =>
        look.IsSeen(out ClusterView? view, out _) ? Lacking(topology, view, away)?.Member : null;

    private static (string? Member, string Text)? Lacking(ClusterTopology topology, ClusterView view, IReadOnlySet<string> away)
    {
        if (view.ServingLeader is not { } leader)
            return view.Leader is { } starting
                ? (starting.Name, $"the leader {starting.Name} is {starting.State}")
                : (null, "there is no leader");
        foreach (string name in topology.Patroni.Members.Select(static m => m.Name).Where(m => m != leader.Name && !away.Contains(m)))
        {
            if (view.Members.FirstOrDefault(m => m.Name == name) is not { } member)
                return (name, $"{name} is down");
            if (!member.Streams(topology.Postgres.Version))
                return (name, $"{name} is {member.State}");
            if (member.Timeline != leader.Timeline)
                return (name, $"{name} is on timeline {member.Timeline}, but the leader is on timeline {leader.Timeline}");
            if (member.Lag is not <= CaughtUp)
                return (name, member.Lag is { } lag ? $"{name} lags by {lag} bytes" : $"the lag of {name} is unknown");
        }
        if (view.IsStandby)
            return null;
        // Until a new leader has chosen its synchronous standby, its loss would lose rows.
        int wanted = Math.Min(topology.Patroni.SynchronousReplicas, view.Replicas.Count(r => r.Streams(topology.Postgres.Version)));
        int synchronous = view.Members.Count(static m => m.IsSynchronous);
        return synchronous < wanted ? (null, $"{synchronous} of {wanted} replicas are synchronous") : null;
    }
}
