using System.CommandLine;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Workflows.Lifecycle;

namespace HAPostgres.Runtime.Commands;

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
            RunAsync
        )
        {
            Guard = new(true, InMaintenance.Refused, true, "there would be no failover if a restart failed")
            {
                Operation = OperationKind.Restart,
            },
            Arguments = [s_members],
            Options = [s_role, s_pending, s_inPlace, s_poolers, GuardOptions.ConfirmLosses, GuardOptions.DryRun],
            Examples =
            [
                "restart --pending --yes              apply settings that require a restart",
                "restart patroni-node2                restart one member",
                "restart --poolers --yes              restart PgBouncer after a migration",
            ],
        };

    private static Task<ExitCode> RunAsync(CommandContext context, ParseResult parsed, CancellationToken cancel)
    {
        RestartRequest request = new(
            parsed.GetValue(s_members) ?? [],
            parsed.GetValue(s_role),
            parsed.GetValue(s_pending),
            parsed.GetValue(s_inPlace),
            parsed.GetValue(s_poolers)
        );
        if (request.Poolers && request is not { Members: [], Role: null, Pending: false, InPlace: false })
            throw DeployException.BadUsage(
                "--poolers cannot be combined with a member name, --role, --pending or --in-place.",
                "Restart PgBouncer and PostgreSQL with separate commands."
            );
        return OperationOutput.RunAsync(
            context,
            new RestartWorkflow(context, request),
            done => Result([.. done.Steps.Select(static s => s.Subject)]),
            cancel
        );

        (string, string, object) Result(string[] restarted) =>
            restarted.Length > 0
                ? ("restarted", request.Poolers ? "all poolers" : string.Join(", ", restarted), new { restarted })
                : ("restart", request.Pending ? "no member has a pending restart" : "no member matches", new { restarted });
    }
}
