using System.CommandLine;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Switchovers;
using HAPostgres.Runtime.Workflows.Leaders;

namespace HAPostgres.Runtime.Commands;

/// <summary>
/// The switchover that an operator asks for: with a question before, and the wait until all members stream again after it.
/// </summary>
internal static class SwitchoverCommand
{
    private static readonly Option<string?> s_to = new("--to")
    {
        Description = "Member to promote. Default: the synchronous replica with the least lag, preferably one whose replay is not blocked.",
        HelpName = "member",
    };
    private static readonly Option<bool> s_noPause = new("--no-pause")
    {
        Description = "Do not pause the poolers: running transactions are aborted, and clients must reconnect.",
    };

    public static CommandDefinition Definition { get; } =
        new(
            "switchover",
            "Promote a replica in a planned switchover, without losing acknowledged commits. It lists unlogged rows and undeclared "
                + "slots that it would lose, and requires their acceptance. "
                + "PgBouncer is paused during the switchover, so queries wait. With session pooling, new sessions wait.",
            static (context, parsed, cancel) =>
                RunAsync(context, new SwitchoverRequest { To = parsed.GetValue(s_to), Pause = !parsed.GetValue(s_noPause) }, cancel)
        )
        {
            Guard = new(true, InMaintenance.Refused, true, "Patroni would not restart PostgreSQL on the old leader"),
            Options = [s_to, s_noPause, GuardOptions.ConfirmLosses],
            Examples =
            [
                "switchover                           switch over to the best replica",
                "switchover --to patroni-node2 --yes  switch over to this member without a prompt",
            ],
        };

    public static async Task<ExitCode> RunAsync(CommandContext context, SwitchoverRequest request, CancellationToken cancel)
    {
        SwitchoverResult result = await Switchover.ConfirmAndRunAsync(context, request, cancel);
        context.Report.Json(
            new
            {
                result.From,
                result.To,
                result.Paused,
                GapSeconds = Math.Round(result.Gap.TotalSeconds, 2),
                Phases = result.Phases.Select(static p => new { p.Reached, Seconds = Math.Round(p.Time.TotalSeconds, 2) }),
                result.Warnings,
            }
        );
        return ExitCode.Success;
    }
}
