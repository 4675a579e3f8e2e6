using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Patroni;

/// <summary>
/// Whether a cluster has a leader that serves. That it has none is said only where the members themselves, or etcd through one of them,
/// said so: all of them may then be restarted together, which would stop a cluster that only could not be read.
/// </summary>
internal abstract record Leadership
{
    private Leadership() { }

    /// <summary>Waits for a leader for as long as a failover may take that is under way.</summary>
    public static async Task<Leadership> WaitAsync(CommandContext context, CancellationToken cancel) =>
        await WaitAsync(
            context.Clock,
            await IsElectionImpossibleAsync(context, cancel)
                ? TimeSpan.Zero
                : context.Topology.Patroni.Ttl.TimeSpan + context.Topology.Patroni.LoopWait.TimeSpan,
            () => LookAsync(context, cancel),
            cancel
        );

    /// <param name="patience">
    /// That nobody leads counts only after it. Where this was seen before, and just then it is not known, it is looked for twice as long:
    /// the containers of members that fail come and go.
    /// </param>
    internal static async Task<Leadership> WaitAsync(
        TimeProvider clock,
        TimeSpan patience,
        Func<Task<Leadership>> look,
        CancellationToken cancel
    )
    {
        long begin = clock.GetTimestamp();
        Leadership now = new NotSeen("not read yet");
        bool leaderless = false;
        await Wait.UntilAsync(
            clock,
            2 * patience,
            async () =>
            {
                now = await look();
                leaderless |= now is Leaderless;
                return now is Led || (clock.GetElapsedTime(begin) > patience && (now is Leaderless || !leaderless));
            },
            cancel
        );
        return now;
    }

    /// <summary>Why nothing may be restarted, and which ports this machine would have to reach.</summary>
    /// <param name="so">What follows, without a full stop.</param>
    public static async Task<DeployException> NotSeenAsync(CommandContext context, NotSeen notSeen, string so, CancellationToken cancel) =>
        new(
            ExitCode.PreconditionMissing,
            $"{so}, because the leader of {context.Topology.Name} could not be determined: {notSeen.Reason}.",
            $"Check that the members respond and that this machine can reach a status port: {await context.Observer.PortsAsync(cancel)}. "
                + "Then run 'deploy' again. If a member is permanently down, exclude it with 'docker service scale "
                + $"{context.Topology.Name}_<member>=0'."
        );

    /// <summary>By what the members say, asked from inside the cluster.</summary>
    internal static Leadership Of(Observation<MemberAnswers> asked)
    {
        if (!asked.IsSeen(out MemberAnswers? answers, out string? reason))
            return new NotSeen(reason);
        foreach ((string name, Observation<MemberLife> member) in answers.Members)
        {
            if (member.IsSeen(out MemberLife? life, out _) && life.Leads)
                return new Led(name);
        }
        if (answers.Cluster.IsSeen(out ClusterView? view, out _))
        {
            return view.Leader is not { } holder ? new Leaderless("Patroni has no leader in etcd")
                : view.ServingLeader is not null ? new Led(holder.Name)
                : new Leaderless($"{holder.Name} holds the leader lock, but PostgreSQL is {holder.State}");
        }
        // Without etcd's word each of them counts.
        List<string> unseen = [],
            seen = [];
        foreach ((string name, Observation<MemberLife> member) in answers.Members)
            (member.IsSeen(out MemberLife? life, out string? why) ? seen : unseen).Add($"{name}: {life?.Detail ?? why}");
        return unseen.Count > 0 ? new NotSeen(string.Join("; ", unseen)) : new Leaderless(string.Join("; ", seen));
    }

    /// <summary>Whether all Patroni members, or a majority of etcd, have no task or have failed in their last two tasks.</summary>
    private static async Task<bool> IsElectionImpossibleAsync(CommandContext context, CancellationToken cancel)
    {
        ClusterTopology topology = context.Topology;
        ILookup<string?, TaskResponse> tasks = (await context.Swarm.StackTasksAsync(topology.Name, cancel)).ToLookup(static t =>
            (string?)t.ServiceID
        );
        ILookup<MemberKind, bool> failing = MemberServices
            .Of(topology, await context.Swarm.ServicesAsync(topology.Name, cancel))
            .ToLookup(
                static m => m.Kind,
                m => m.Service.ServiceStatus?.DesiredTasks == 0 || MemberTasks.FailsRepeatedly(tasks[m.Service.ID])
            );
        return failing[MemberKind.Patroni].All(static f => f)
            || 2 * failing[MemberKind.Etcd].Count(static f => f) >= failing[MemberKind.Etcd].Count();
    }

    private static async Task<Leadership> LookAsync(CommandContext context, CancellationToken cancel)
    {
        if (
            (await context.Observer.LookAsync(cancel)).IsSeen(out ClusterView? view, out string? reason) && view.ServingLeader is { } leader
        )
            return new Led(leader.Name);
        // What is seen from here may be of a moment ago, or of a part of the cluster.
        Leadership asked = Of(await MemberProbe.AskAsync(context, cancel));
        return asked is NotSeen notSeen && reason is not null ? new NotSeen($"{reason}; members: {notSeen.Reason}") : asked;
    }

    /// <param name="Member">The one that leads.</param>
    internal sealed record Led(string Member) : Leadership;

    /// <param name="Evidence">Who said so.</param>
    internal sealed record Leaderless(string Evidence) : Leadership;

    /// <param name="Reason">Why nobody could be asked.</param>
    internal sealed record NotSeen(string Reason) : Leadership;
}
