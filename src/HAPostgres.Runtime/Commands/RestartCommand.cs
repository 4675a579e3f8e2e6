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
        Description = "Members to restart. Default: all members.",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private static readonly Option<string?> s_role = new("--role")
    {
        Description = "Restart only members with this role: leader or replica.",
    };
    private static readonly Option<bool> s_pending = new("--pending") { Description = "Restart only members with a pending restart." };
    private static readonly Option<bool> s_inPlace = new("--in-place")
    {
        Description = "Restart the leader without a switchover. Writes are unavailable during the restart.",
    };
    private static readonly Option<bool> s_poolers = new("--poolers")
    {
        Description =
            "Restart PgBouncer instead of PostgreSQL, one host at a time. Use this after a schema migration to discard prepared "
            + "statements.",
    };

    static RestartCommand() => s_role.AcceptOnlyFromAmong("leader", "replica");

    public static CommandDefinition Definition { get; } =
        new(
            "restart",
            "Perform a rolling restart of PostgreSQL. Each replica must be streaming again before the next member restarts. The "
                + "leader restarts last, with a switchover.",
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
            Guard = new(true, InMaintenance.Refused, true, "there would be no failover if a restart failed"),
            Arguments = [s_members],
            Options = [s_role, s_pending, s_inPlace, s_poolers],
            Examples =
            [
                "restart --pending --yes              apply settings that require a restart",
                "restart patroni-node2                restart one member",
                "restart --poolers --yes              restart PgBouncer after a migration",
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
                "The cluster is in maintenance mode, so there would be no failover if a restart failed.",
                "Run 'resume' first."
            );
        IReadOnlyList<MemberView> members = MemberChoice.Of(context.Topology, view, request.Members, request.Role, request.Pending);
        if (members.Count == 0)
        {
            context.Report.Good("restart", request.Pending ? "no member has a pending restart" : "no member matches");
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
                    $"There is no leader, and a restart could interrupt a promotion. Not restarted: {string.Join(", ", left)}.",
                    "Run 'doctor' to find the cause."
                );
            string member = left.Find(m => m != leader) ?? left[0];
            left.Remove(member);
            if (member == leader && request.Role == "replica")
            {
                context.Report.Warn("restart", $"skipping {member} because it has become the leader and --role replica was specified");
                continue;
            }
            await context.Report.StepAsync(
                $"restart {member}",
                $"Restarting {member}",
                () => RestartAsync(context, member, handOver: member == leader && !request.InPlace, cancel)
            );
            restarted.Add(member);
        }
        context.Report.Good("restarted", restarted.Count > 0 ? string.Join(", ", restarted) : "no members");
        context.Report.Json(new { Restarted = restarted });
        return ExitCode.Success;
    }

    private static async Task<ExitCode> PoolersAsync(CommandContext context, RestartRequest request, CancellationToken cancel)
    {
        if (request is not { Members.Count: 0, Role: null, Pending: false, InPlace: false })
            throw new DeployException(
                ExitCode.BadUsage,
                "--poolers cannot be combined with a member name, --role, --pending or --in-place.",
                "Restart PgBouncer and PostgreSQL with separate commands."
            );
        context.Report.Confirm("Restart the poolers one at a time? Their clients must reconnect.", context.Options.Yes);
        await context.Report.StepAsync("restart poolers", "Restarting the poolers", () => PoolerRestart.RunAsync(context, cancel));
        context.Report.Good("restarted", "all poolers");
        context.Report.Json(new { Restarted = (string[])[ServiceNames.PgBouncer] });
        return ExitCode.Success;
    }

    private static string Describe(MemberView member, RestartRequest request) =>
        member.IsLeader && !request.InPlace ? $"{member.Name} (the leader, with a switchover)" : member.Name;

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
