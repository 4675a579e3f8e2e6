using System.CommandLine;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Rollout;

namespace HAPostgres.Runtime.Commands;

/// <summary>Restarts PostgreSQL member by member, each back before the next: replicas first, then the leader.</summary>
internal static class RestartCommand
{
    private static readonly Argument<string[]> s_members = new("member")
    {
        Description = "The members to restart. Default: all.",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private static readonly Option<string?> s_role = new("--role") { Description = "Only members of this role: leader or replica." };
    private static readonly Option<bool> s_pending = new("--pending")
    {
        Description = "Only members whose changed settings wait for a restart.",
    };
    private static readonly Option<bool> s_inPlace = new("--in-place")
    {
        Description = "Restart the leader as leader: an outage as long as its restart. Without it, the leader hands its role over.",
    };
    private static readonly Option<bool> s_poolers = new("--poolers")
    {
        Description = "Restart PgBouncer instead, host by host: after a migration, so that statements are prepared anew.",
    };

    static RestartCommand() => s_role.AcceptOnlyFromAmong("leader", "replica");

    public static CommandDefinition Definition { get; } =
        new(
            "restart",
            "Restart PostgreSQL member by member: replicas first, each streaming again before the next, the leader last and by a "
                + "switchover.",
            static (context, parsed, cancel) =>
                RunAsync(
                    context,
                    new RestartRequest
                    {
                        Members = parsed.GetValue(s_members) ?? [],
                        Role = parsed.GetValue(s_role),
                        Pending = parsed.GetValue(s_pending),
                        InPlace = parsed.GetValue(s_inPlace),
                        Poolers = parsed.GetValue(s_poolers),
                    },
                    cancel
                )
        )
        {
            Guard = new(true, InMaintenance.Refused, true, "there would be no failover should a restart fail"),
            Arguments = [s_members],
            Options = [s_role, s_pending, s_inPlace, s_poolers],
            Examples =
            [
                "restart --pending --yes              after a change that needs it",
                "restart patroni-node2                one member",
                "restart --poolers --yes              as the last step of a migration",
            ],
        };

    public static async Task<ExitCode> RunAsync(CommandContext context, RestartRequest request, CancellationToken cancel)
    {
        if (request.Poolers)
            return await PoolersAsync(context, request, cancel);
        ClusterView view = await ClusterObserver.SeeAsync(context, cancel);
        if (view.Paused)
            throw new DeployException(
                ExitCode.Failed,
                "The cluster is in maintenance mode: there would be no failover should a restart fail.",
                "End it with 'resume' first."
            );
        IReadOnlyList<MemberView> members = MemberChoice.Of(context.Topology, view, request.Members, request.Role, request.Pending);
        if (members.Count == 0)
        {
            context.Report.Good("restart", request.Pending ? "no member waits for a restart" : "no member matches");
            context.Report.Json(new { Restarted = members.Select(static m => m.Name) });
            return ExitCode.Success;
        }
        if (members.Any(static m => m.IsLeader) && !request.InPlace)
            _ = CandidateChoice.ForSwitchover(context.Topology, view, null);
        context.Report.Confirm(
            $"Restart PostgreSQL on {string.Join(", then ", members.Select(m => Describe(m, request)))}?",
            context.Options.Yes
        );
        List<string> left = [.. members.Select(static m => m.Name)],
            restarted = [];
        while (left.Count > 0)
        {
            // The leader may be another one since the members were chosen: the present one comes last and hands its role over, or is left
            // alone where only replicas were asked for.
            string leader =
                (await QuorumReplicas.WaitAsync(context, cancel)).Leader?.Name
                ?? throw new DeployException(
                    ExitCode.Failed,
                    $"There is no leader, and each member may be the next one; not restarted: {string.Join(", ", left)}.",
                    "'doctor' shows what is wrong."
                );
            string member = left.Find(m => m != leader) ?? left[0];
            left.Remove(member);
            if (member == leader && request.Role == "replica")
            {
                context.Report.Warn("restart", $"{member} is not restarted: it has become the leader, and --role replica was given");
                continue;
            }
            await context.Report.StepAsync(
                $"restart {member}",
                () => RestartAsync(context, member, handOver: member == leader && !request.InPlace, cancel)
            );
            restarted.Add(member);
        }
        context.Report.Json(new { Restarted = restarted });
        return ExitCode.Success;
    }

    private static async Task<ExitCode> PoolersAsync(CommandContext context, RestartRequest request, CancellationToken cancel)
    {
        if (request is not { Members.Count: 0, Role: null, Pending: false, InPlace: false })
            throw new DeployException(
                ExitCode.BadUsage,
                "--poolers restarts all poolers and no PostgreSQL, so it takes no member, --role, --pending or --in-place.",
                "Run two commands."
            );
        context.Report.Confirm("Restart the poolers, one after the other? Their clients connect anew.", context.Options.Yes);
        await context.Report.StepAsync("restart poolers", () => PoolerRestart.RunAsync(context, cancel));
        context.Report.Json(new { Restarted = (string[])[ServiceNames.PgBouncer] });
        return ExitCode.Success;
    }

    private static string Describe(MemberView member, RestartRequest request) =>
        member.IsLeader && !request.InPlace ? $"{member.Name} (the leader, by a switchover)" : member.Name;

    private static async Task RestartAsync(CommandContext context, string member, bool handOver, CancellationToken cancel)
    {
        if (handOver)
            // The old leader's PostgreSQL stops and starts as a replica: that is its restart.
            await Switchover.RunAsync(context, to: null, cancel);
        else
            (await PatroniApi.AskAsync(context, "POST", "/restart", "{}", [member], context.Options.Timeout, cancel)).Succeeded(
                $"The restart of {member}"
            );
        await ClusterHealth.WaitAsync(context, cancel);
    }
}

internal sealed record RestartRequest
{
    /// <summary>Empty for all.</summary>
    public IReadOnlyCollection<string> Members { get; init; } = [];

    /// <summary>"leader" or "replica"; null for both.</summary>
    public string? Role { get; init; }

    /// <summary>Only members whose settings wait for a restart.</summary>
    public bool Pending { get; init; }

    /// <summary>Whether the leader restarts as leader, with an outage as long as its restart.</summary>
    public bool InPlace { get; init; }

    /// <summary>Whether the poolers restart, and no member.</summary>
    public bool Poolers { get; init; }
}
