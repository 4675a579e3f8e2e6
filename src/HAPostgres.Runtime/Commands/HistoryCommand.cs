using System.CommandLine;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Patroni;

namespace HAPostgres.Runtime.Commands;

/// <summary>The changes of leader, from Patroni's history, and the commands that were run.</summary>
internal static class HistoryCommand
{
    private static readonly Option<bool> s_commands = new("--commands")
    {
        Description =
            "Show only the command history, which does not require a running member. Without this option, --json contains only "
            + "leader changes.",
    };

    public static CommandDefinition Definition { get; } =
        new(
            "history",
            "Show who ran commands that can change the cluster, and the time, new leader and reason of each leader change.",
            static (context, parsed, cancel) => parsed.GetValue(s_commands) ? CommandsAsync(context, cancel) : RunAsync(context, cancel)
        )
        {
            Guard = CommandGuard.Reads,
            Options = [s_commands],
            Examples = ["history --json                       print one object per timeline switch"],
        };

    public static async Task<ExitCode> RunAsync(CommandContext context, CancellationToken cancel)
    {
        if (!context.Options.Json)
            await CommandsAsync(context, cancel);
        PatroniAnswer answer = (await PatroniApi.AskAnyAsync(context, "GET", "/history", "", cancel)).Succeeded("The history request");
        IReadOnlyList<TimelineEnd> history = TimelineEnd.Parse(answer.Text);
        if (context.Options.Json)
            context.Report.Json(history);
        else if (history.Count == 0)
            context.Report.Good("history", "the leader has never changed");
        else
            context.Report.Table(
                "Leader changes",
                ["timeline", "end LSN", "time", "new leader", "reason"],
                history.Select(static h => new[] { $"{h.Timeline}", h.Position, h.At, h.Leader, h.Reason })
            );
        return ExitCode.Success;
    }

    private static async Task<ExitCode> CommandsAsync(CommandContext context, CancellationToken cancel)
    {
        IReadOnlyList<AuditRecord> records = await AuditLog.ReadAsync(context, cancel);
        if (context.Options.Json)
            context.Report.Json(records);
        else if (records.Count == 0)
            context.Report.Line("commands", "none recorded");
        else
            context.Report.Table(
                "Commands",
                ["time", "user", "command", "result"],
                records.Select(static r => new[] { $"{r.At:u}", $"{r.User}@{r.Machine}", r.Command, Result(r.ExitCode) })
            );
        return ExitCode.Success;

        static string Result(int? code) =>
            code switch
            {
                null => "running or killed",
                0 => "succeeded",
                _ => $"exit code {code}",
            };
    }
}
