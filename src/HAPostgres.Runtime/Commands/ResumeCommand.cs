using System.CommandLine;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Workflows.Leaders;

namespace HAPostgres.Runtime.Commands;

internal static class ResumeCommand
{
    private static readonly Option<bool> s_unreplicated = new("--unreplicated")
    {
        Description = "Instead, resume commits that wait for a missing replica. They are only on the leader until a replica streams.",
    };
    private static readonly Option<string?> s_confirm = new("--confirm")
    {
        Description = "Confirm --unreplicated with the cluster name instead of a prompt.",
        HelpName = "cluster",
    };

    public static CommandDefinition Definition { get; } =
        new("resume", "Disable Patroni's maintenance mode.", RunAsync)
        {
            Guard = new(true, InMaintenance.Allowed, false, "it disables maintenance mode")
            {
                WhileUnfinished = WhileUnfinished.IfInMaintenance,
            },
            Options = [s_unreplicated, s_confirm],
            Examples =
            [
                "resume                               enable automatic failover again",
                "resume --unreplicated                accept writes while all replicas are down",
            ],
        };

    private static async Task<ExitCode> RunAsync(CommandContext context, ParseResult parsed, CancellationToken cancel)
    {
        if (!parsed.GetValue(s_unreplicated))
            return await PauseCommand.SetAsync(context, paused: false, cancel);
        await UnreplicatedCommits.AcceptAsync(context, parsed.GetValue(s_confirm), cancel);
        context.Report.Json(new { CommitsWait = false });
        return ExitCode.Success;
    }
}
