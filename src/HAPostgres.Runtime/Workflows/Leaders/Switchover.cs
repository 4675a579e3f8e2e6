using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Proxies;
using HAPostgres.Runtime.Switchovers;

namespace HAPostgres.Runtime.Workflows.Leaders;

/// <summary>
/// Hands the leader's role to a replica as planned. With transaction pooling the poolers hold their clients' queries back meanwhile:
/// they are paused, the role moves, and they are resumed once the new leader takes writes through every proxy. In session pooling
/// nobody can wait until every client has left: sessions end with the old leader, and new ones wait.
/// </summary>
internal static class Switchover
{
    public const string Purpose = Poolers.SwitchoverJob;

    private const string Unchanged = "The leader is unchanged, and no client was paused.";

    /// <summary>Ten times what a switchover takes; then the poolers are resumed, whatever the state.</summary>
    private static readonly TimeSpan s_moveLimit = TimeSpan.FromSeconds(60);

    /// <summary>A new leader must show up at Patroni, resuming takes a moment: more than both.</summary>
    private static readonly TimeSpan s_stopGracePeriod = TimeSpan.FromSeconds(30);

    /// <exception cref="DeployException">It is not possible, was refused, or did not end in time; the message says what holds
    /// now.</exception>
    public static Task<SwitchoverResult> RunAsync(CommandContext context, string? to, CancellationToken cancel) =>
        RunAsync(context, new SwitchoverRequest { To = to }, cancel);

    public static async Task<SwitchoverResult> RunAsync(CommandContext context, SwitchoverRequest request, CancellationToken cancel)
    {
        await RefuseSecondAsync(context, cancel);
        // A new leader begins with the replicas that the old one counted on.
        ClusterView view = await GateWait.ForQuorumAsync(context, cancel);
        (SwitchoverPlan plan, WorkInProgress work) = await PlanAsync(context, view, request, cancel);
        work.AnnounceNew(plan);
        await LeaderLosses.RequireAsync(context, plan.Leader, cancel);
        bool pause = plan.Drains;
        context.Report.Line("switchover", $"{plan.Leader} -> {plan.Candidate}{(pause ? ", with paused poolers" : "")}");
        ClusterTopology topology = context.Topology;
        (TimeSpan preparation, TimeSpan wait) = (context.Options.Timeout, topology.PgBouncer.QueryWaitTimeout.TimeSpan);
        TimeSpan move = pause && wait > TimeSpan.Zero && wait < s_moveLimit ? wait : s_moveLimit;
        InternalJob job = new(context)
        {
            Secrets = [.. PatroniApi.Secrets, "superuser_password", "monitor_password", "pgbouncer_password"],
            Networks = [topology.Networks.Application, $"{topology.Name}_{topology.Networks.Internal}"],
            Settings = new() { Limit = preparation + move + (2 * s_stopGracePeriod), StopGracePeriod = s_stopGracePeriod },
        };
        int seconds = (int)Math.Ceiling(preparation.TotalSeconds);
        Move sent = new(plan.Leader, plan.Candidate, view.IsStandby, plan.Hold, pause, move.TotalSeconds, seconds)
        {
            Followers = plan.Followers,
            Pooled = plan.Pooled,
            Confirmed = work.Confirmed(),
        };
        var result = await job.RunAsync(sent, cancel);
        Response moved = result.Succeeded ? result.Value : throw Failure(topology, result, plan.Leader, plan.Candidate);
        string[] warnings = [.. moved.Warnings.Select(PlainText.Escape)];
        foreach (string warning in warnings)
            context.Report.Warn("switchover", warning);
        var phases = moved.Phases.Select(static p => new SwitchoverPhase(p.Reached, TimeSpan.FromSeconds(p.Seconds)));
        return new(plan.Leader, plan.Candidate, pause, [.. phases], warnings);
    }

    /// <summary>Asks for confirmation, switches over, and waits until all replicas stream again.</summary>
    public static async Task<SwitchoverResult> ConfirmAndRunAsync(
        CommandContext context,
        SwitchoverRequest request,
        CancellationToken cancel
    )
    {
        ClusterView view = await ClusterObserver.SeeAsync(context, cancel);
        (SwitchoverPlan plan, WorkInProgress work) = await PlanAsync(context, view, request, cancel);
        work.Announce([], plan);
        await LeaderLosses.AnnounceAsync(context, plan.Leader, cancel);
        context.Report.Confirm($"Switch over from {plan.Leader} to {plan.Candidate}?", context.Options.Yes);
        SwitchoverResult result = await context.Report.StepAsync("switchover", "Starting the switchover", () =>
            RunAsync(context, request with { To = plan.Candidate }, cancel)
        );
        foreach (var phase in result.Phases)
            context.Report.Detail("switchover", $"{phase.Reached} after {Reporter.Seconds(phase.Time)}");
        await context.Report.StepAsync("replicas", $"Waiting for the replicas to stream from the new leader {result.To}", () =>
            GateWait.ForMembersAsync(context, Gate.Members, cancel)
        );
        context.Report.Good(
            "leader",
            $"{result.To} is the leader. It served clients {Reporter.Seconds(result.Gap)} after "
                + $"{(result.Paused ? "the poolers started to pause" : "the request")}."
        );
        return result;
    }

    internal static DeployException Failure(ClusterTopology topology, AgentResult<Response> result, string from, string to)
    {
        const string Resumed = "The poolers were resumed. Run 'status' to see the current leader, and 'doctor' to find the cause.";
        (string message, string remedy) = result.Code switch
        {
            "refused" => (
                $"The switchover from {from} was not started",
                "The leader is unchanged, and no pooler remains paused. Wait for long-running transactions or terminate them. To switch "
                    + "over anyway and abort them, run 'switchover --no-pause'."
            ),
            "paused" => ($"The switchover from {from} was not started", $"{Unchanged} {ReplayRules.Resume(topology, to)}"),
            "behind" => (
                $"The switchover from {from} was not started",
                $"{Unchanged} Check the lag of {to} with 'status' and 'doctor', and reduce the write load. Then run the command again."
            ),
            "timeout" => ($"The switchover from {from} to {to} timed out", Resumed),
            "rejected" => ($"Patroni rejected the switchover from {from} to {to}", Resumed),
            AgentProtocol.Unfinished or AgentProtocol.NoResponse => (
                $"The outcome of the switchover from {from} to {to} is unknown",
                "Run 'status' to see the current leader, and 'doctor' to resume any poolers that are still paused."
            ),
            _ => ($"The switchover from {from} to {to} failed", Resumed),
        };
        return new(
            result.Code is "timeout" or "interrupted" ? ExitCode.TimedOut : ExitCode.Failed,
            $"{message}: {PlainText.Escape(result.Error)}.",
            remedy
        )
        {
            IsTransient = result.Code is "refused" or "rejected",
        };
    }

    private static async Task<(SwitchoverPlan Plan, WorkInProgress Work)> PlanAsync(
        CommandContext context,
        ClusterView view,
        SwitchoverRequest request,
        CancellationToken cancel
    )
    {
        ClusterTopology deployed = await new StateReader(context).DeployedAsync(cancel);
        // An impossible request fails before the sessions are read.
        _ = CandidateChoice.ForSwitchover(deployed, view, request.To);
        WorkInProgress work = await WorkInProgress.ReadAsync(context, cancel);
        MemberView candidate = CandidateChoice.ForSwitchover(deployed, view, request.To, work.Known);
        return (SwitchoverPlan.Of(deployed, view, work.Known, candidate, request.Pause), work);
    }

    // The guard waits for one that another program left; this is for one that began since, of a version without lock.
    private static async Task RefuseSecondAsync(CommandContext context, CancellationToken cancel)
    {
        if (await context.Jobs.RunningAsync(Purpose, cancel) is { } other)
            throw DeployException.Failed(
                $"Another switchover is in progress (job {other}).",
                "Try again in a few minutes. The job finishes automatically and resumes the poolers that it paused."
            );
    }

    /// <param name="Hold">Whether the poolers hold new queries.</param>
    /// <param name="Drain">Whether running transactions must end first.</param>
    [AgentJob(Purpose, "patroni.switchover.run")]
    internal sealed record Move(
        string Leader,
        string Candidate,
        bool Standby,
        bool Hold,
        bool Drain,
        double Timeout,
        int PreparationTimeout
    ) : IAgentRequest<Response>
    {
        /// <summary>See <see cref="SwitchoverPlan"/>.</summary>
        public string[] Followers { get; init; } = [];

        public string[] Pooled { get; init; } = [];

        /// <summary>The sessions that may be terminated if they keep the poolers from pausing.</summary>
        public string[] Confirmed { get; init; } = [];
    }

    internal sealed record Response(Phase[] Phases, string[] Warnings);

    internal sealed record Phase(string Reached, double Seconds);
}
