using System.CommandLine;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Workflows.Drain;

namespace HAPostgres.Runtime.Commands;

internal static class DrainCommand
{
    private static readonly Argument<string> s_host = new("host") { Description = "The host's name in the manifest." };

    private static readonly Option<bool> s_finish = new("--finish")
    {
        Description = "Return the host to service, and wait until its member streams and 'verify' passes.",
    };

    public static CommandDefinition Definition { get; } =
        new(
            "drain",
            "Take a host out of service, so that it can be rebooted. Moves the leader first, and refuses if the cluster needs the host.",
            RunAsync
        )
        {
            Guard = new(true, InMaintenance.Refused, true, "the member would not start again") { Operation = OperationKind.Drain },
            LesserGuard = static parsed =>
                parsed.GetValue(s_finish)
                    ? new(true, InMaintenance.Allowed, false, "it stops nothing")
                    {
                        Operation = OperationKind.Drain,
                        WorksStopped = true,
                        // A returning manager can start an election.
                        AwaitsManager = true,
                    }
                    : null,
            Arguments = [s_host],
            Options = [s_finish, GuardOptions.ConfirmLosses, GuardOptions.DryRun],
            Examples =
            [
                "drain node2 --yes                    prepare node2 for a reboot",
                "drain node2 --finish                 return node2 after the reboot",
            ],
        };

    private static Task<ExitCode> RunAsync(CommandContext context, ParseResult parsed, CancellationToken cancel)
    {
        string host = parsed.GetRequiredValue(s_host);
        return parsed.GetValue(s_finish)
            ? OperationOutput.RunAsync(
                context,
                new DrainFinish(context, host),
                _ => ("finished", $"the drain of {host} is finished, and all checks passed", new { host, drained = false }),
                cancel
            )
            : OperationOutput.RunAsync(
                context,
                new DrainWorkflow(context, host),
                _ => ("drained", $"{host} can be rebooted. Afterward, run 'drain {host} --finish'", new { host, drained = true }),
                cancel
            );
    }
}
