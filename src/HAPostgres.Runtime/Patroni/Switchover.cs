using System.Globalization;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Switchovers;

namespace HAPostgres.Runtime.Patroni;

/// <summary>
/// Hands the leader's role to a replica as planned. With transaction pooling the poolers hold their clients' queries back meanwhile:
/// they are paused, the role moves, and they are resumed once the new leader takes writes through every proxy. In session pooling
/// nobody can wait until every client has left: sessions end with the old leader, and new ones wait.
/// </summary>
internal static class Switchover
{
    public const string Purpose = "switchover";

    /// <summary>How long a pooler may wait for running transactions, while it lets no other begin.</summary>
    private static readonly TimeSpan s_pauseLimit = TimeSpan.FromSeconds(5);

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
        ClusterView view = await QuorumReplicas.WaitAsync(context, cancel);
        MemberView candidate = CandidateChoice.ForSwitchover(context.Topology, view, request.To);
        MemberView leader = view.Leader!;
        // Nobody writes to a standby cluster, nor uses its pool.
        bool hold = request.Pause && !view.IsStandby && context.Topology.PgBouncer.Hosts.Count > 0;
        bool pause = hold && !context.Topology.PoolsSessions;
        context.Report.Line("switchover", $"{leader.Name} -> {candidate.Name}{(pause ? ", with paused poolers" : "")}");
        SwarmJobResult result = await InternalJob.RunAsync(
            context,
            Job(context, view, candidate, hold),
            [.. PatroniApi.Secrets, "superuser_password", "monitor_password", "pgbouncer_password"],
            cancel
        );
        return SwitchoverOutcome.Read(result, leader.Name, candidate.Name, pause);
    }

    /// <summary>Asks for confirmation, switches over, and waits until all replicas stream again.</summary>
    public static async Task<SwitchoverResult> ConfirmAndRunAsync(
        CommandContext context,
        SwitchoverRequest request,
        CancellationToken cancel
    )
    {
        ClusterView view = await ClusterObserver.SeeAsync(context, cancel);
        MemberView candidate = CandidateChoice.ForSwitchover(context.Topology, view, request.To);
        context.Report.Confirm($"Switch over from {view.Leader!.Name} to {candidate.Name}?", context.Options.Yes);
        SwitchoverResult result = await context.Report.StepAsync(
            "switchover",
            "Starting the switchover",
            () => RunAsync(context, request with { To = candidate.Name }, cancel)
        );
        foreach (string warning in result.Warnings)
            context.Report.Warn("switchover", warning);
        foreach (var phase in result.Phases)
            context.Report.Detail("switchover", $"{phase.Reached} after {Reporter.Seconds(phase.Time)}");
        await context.Report.StepAsync(
            "replicas",
            $"Waiting for the replicas to stream from the new leader {result.To}",
            () => ClusterHealth.WaitForUnfencedAsync(context, cancel)
        );
        context.Report.Good(
            "leader",
            $"{result.To} is the leader. It served clients {Reporter.Seconds(result.Gap)} after "
                + $"{(result.Paused ? "the poolers started to pause" : "the request")}."
        );
        return result;
    }

    private static SwarmJob Job(CommandContext context, ClusterView view, MemberView candidate, bool hold)
    {
        string leader = view.Leader!.Name;
        ClusterTopology topology = context.Topology;
        string poolers = hold ? $"tasks.{topology.Name}_{ServiceNames.PgBouncer}" : "";
        TimeSpan move =
            hold && !topology.PoolsSessions && topology.PgBouncer.QueryWaitTimeout.TimeSpan < s_moveLimit
                ? topology.PgBouncer.QueryWaitTimeout.TimeSpan
                : s_moveLimit;
        return new SwarmJob
        {
            Purpose = Purpose,
            Image = topology.Patroni.Image,
            Script = SwarmJobScripts.ReadForPatroni("switchover.sh"),
            Networks = [topology.Networks.Application, $"{topology.Name}_{topology.Networks.Internal}"],
            Limit = context.Options.Timeout + s_pauseLimit + move + s_stopGracePeriod,
            StopGracePeriod = s_stopGracePeriod,
            Environment = new Dictionary<string, string>
            {
                ["HAPG_FROM"] = leader,
                ["HAPG_TO"] = candidate.Name,
                // As Patroni names it.
                ["HAPG_ROLE"] = view.IsStandby ? "standby-leader" : "primary",
                ["HAPG_DOMAIN"] = topology.Domain,
                // The leader knows best; any other member takes the request too.
                ["HAPG_URLS"] = string.Join(
                    ' ',
                    topology
                        .Patroni.Members.OrderBy(m => m.Name == leader ? 0 : 1)
                        .Select(m => $"https://{m.Name}.{topology.Domain}:{topology.Patroni.RestPort}")
                ),
                ["HAPG_REST_PORT"] = $"{topology.Patroni.RestPort}",
                ["HAPG_API_USER"] = PatroniTopology.RestUser,
                ["HAPG_POSTGRES_PORT"] = $"{topology.Postgres.Port}",
                ["HAPG_SUPERUSER"] = topology.Postgres.Superuser,
                ["HAPG_MONITOR"] = topology.Postgres.MonitorUser,
                ["HAPG_PROXY_NAME"] = $"{ServiceNames.HAProxy}.{topology.Domain}",
                ["HAPG_PROXIES"] = $"tasks.{topology.Name}_{ServiceNames.HAProxy}",
                ["HAPG_PRIMARY_PORT"] = $"{ContainerPorts.Primary}",
                ["HAPG_POOLERS"] = topology.PoolsSessions ? "" : poolers,
                ["HAPG_SESSION_POOLERS"] = topology.PoolsSessions ? poolers : "",
                ["HAPG_POOL_NAME"] = $"{ServiceNames.PgBouncer}.{topology.Domain}",
                ["HAPG_POOL_PORT"] = $"{ContainerPorts.Pool}",
                ["HAPG_POOL_ADMIN"] = topology.PgBouncer.AuthUser,
                ["HAPG_PAUSE_LIMIT"] = Seconds(s_pauseLimit),
                ["HAPG_LIMIT"] = Seconds(move),
                ["HAPG_FILL_WAL"] = SwarmJobScripts.Read("fill-wal.sql"),
                ["HAPG_CHECKPOINT_LIMIT"] = Seconds(context.Options.Timeout),
            },
        };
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

    private static string Seconds(TimeSpan time) => Math.Ceiling(time.TotalSeconds).ToString(CultureInfo.InvariantCulture);
}
