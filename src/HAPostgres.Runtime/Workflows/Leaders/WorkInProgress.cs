using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Swarm;
using static System.FormattableString;

namespace HAPostgres.Runtime.Workflows.Leaders;

/// <summary>Tells the operator which work a command will interrupt. A failed read does not stop the command.</summary>
internal sealed class WorkInProgress(CommandContext context, Observation<Readings<MemberWork>> work)
{
    private const string Subject = "interrupts";
    private const int MaxListed = 10;

    private static readonly ScaledLimit s_limit = ScaledLimit.Docker(TimeSpan.FromSeconds(30));

    /// <summary>The members that were read.</summary>
    public IReadOnlyDictionary<string, MemberWork> Known => work.Known?.Values ?? [];

    public static async Task<WorkInProgress> ReadAsync(CommandContext context, CancellationToken cancel)
    {
        using CancellationTokenSource limit = new(context.Scale.Of(s_limit), context.Clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancel);
        return new(context, await Observation.OfAsync(() => MemberWork.ReadAsync(context, either.Token), cancel));
    }

    /// <summary>Lists the work that the steps will interrupt.</summary>
    public static async Task AnnounceAsync(CommandContext context, IEnumerable<Step> steps, CancellationToken cancel)
    {
        Step[] disruptive =
        [
            .. steps.Where(static s => !s.KeepsMembers && (s.Stops.Count > 0 || IsDisruptive(s.Effect) || IsDisruptive(s.MayRequire))),
        ];
        if (disruptive.Length == 0)
            return;
        var services = await context.Swarm.ServicesAsync(context.Topology.Name, cancel);
        // A member that is fenced or not deployed yet has no work.
        string[] active = [.. MemberServices.Active(context.Topology, services, MemberKind.Patroni).Select(static m => m.Name)];
        IReadOnlyList<string> members = [.. context.Topology.Patroni.Members.Select(static m => m.Name).Union(active)];
        var stopped = disruptive.SelectMany(Stopped).Intersect(active);
        await AnnounceAsync(context, stopped, disruptive.Any(static s => s.Effect == Effect.Switchover), cancel);

        IEnumerable<string> Stopped(Step step) =>
            step.Stops.Count > 0 ? step.Stops
            : members.Contains(step.Subject) && !IsDisruptive(step.MayRequire) ? [step.Subject]
            : step.Effect == Effect.Switchover && !IsDisruptive(step.MayRequire) ? []
            : members;

        static bool IsDisruptive(Effect effect) => effect is Effect.RestartOfReplica or Effect.Switchover or Effect.RestartOfLeader;
    }

    /// <param name="stopped">The members whose PostgreSQL stops.</param>
    /// <param name="switchesOver">Whether the best candidate also becomes the leader.</param>
    public static async Task AnnounceAsync(CommandContext context, IEnumerable<string> stopped, bool switchesOver, CancellationToken cancel)
    {
        var image = await Observation.OfAsync(() => RunningImage.OfAsync(context, ServiceKind.Patroni, cancel), cancel);
        // No member runs.
        if (image.IsSeen(out string? running, out _) && running is null)
            return;
        WorkInProgress work = await ReadAsync(context, cancel);
        SwitchoverPlan? plan = null;
        if (switchesOver && (await context.Observer.LookAsync(cancel)).Known is { Leader: { } leader } view)
        {
            // The earlier steps may make a replica eligible.
            MemberView candidate = CandidateChoice.Eligible(context.Topology, view, work.Known).FirstOrDefault() ?? leader;
            plan = SwitchoverPlan.Of(context.Topology, view, work.Known, candidate);
        }
        work.Announce([.. stopped], plan);
        if (plan is not null)
            await LeaderLosses.AnnounceAsync(context, plan.Leader, cancel);
    }

    /// <summary>Call this before a prompt. The listed sessions may then be terminated.</summary>
    public void Announce(string[] stopped, SwitchoverPlan? plan) => context.ConfirmedWork.UnionWith(List(stopped, plan, except: []));

    /// <summary>Lists the work that has appeared since the prompt. Only <c>--yes</c> confirms it.</summary>
    public void AnnounceNew(SwitchoverPlan plan)
    {
        string[] listed = List([], plan, context.ConfirmedWork);
        if (context.Options.Yes)
            context.ConfirmedWork.UnionWith(listed);
    }

    /// <summary>The confirmed sessions that still run, as patroni/switchover.py identifies them.</summary>
    public string[] Confirmed() =>
        [.. Known.SelectMany(static m => m.Value.Sessions.Select(s => Key(m.Key, s))).Intersect(context.ConfirmedWork)];

    private static string Key(string member, WorkSession session) => Invariant($"{member} {session.Pid} {session.Started}");

    /// <returns>The keys of the sessions, and the names of the members that could not be read.</returns>
    private string[] List(string[] stopped, SwitchoverPlan? plan, HashSet<string> except)
    {
        var sessions = (
            from member in Known
            from session in member.Value.Sessions
            let remark = plan?.Interrupts(member.Key, session)
            let isStopped = stopped.Contains(member.Key)
            where (isStopped || remark is not null) && !except.Contains(Key(member.Key, session))
            orderby session.BlocksReplay descending, session.Kind == WorkKind.Transaction, session.Seconds descending
            select (Key: Key(member.Key, session), Text: $"{session} on {member.Key}{(isStopped && !session.BlocksReplay ? "" : remark)}")
        ).ToList();
        foreach ((_, string text) in sessions.Take(MaxListed))
            context.Report.Warn(Subject, text);
        if (sessions.Count > MaxListed)
            context.Report.Warn(Subject, Plural.Of(sessions.Count - MaxListed, "more session"));

        string[] unknown = [.. stopped.Union(plan is null ? [] : [plan.Leader, plan.Candidate]).Except(Known.Keys).Except(except)];
        foreach (var members in unknown.Order(StringComparer.Ordinal).GroupBy(Reason))
            context.Report.Warn(Subject, $"the work on {string.Join(", ", members)} is unknown: {PlainText.Escape(members.Key)}");
        return [.. sessions.Select(static s => s.Key), .. unknown];
    }

    private string Reason(string member) =>
        work.IsSeen(out Readings<MemberWork>? readings, out string? reason) && readings.Of(member).IsSeen(out _, out reason) ? "" : reason!;
}
