using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Patroni;

namespace HAPostgres.Runtime.Commands;

/// <summary>The changes of leader, from Patroni's history, and the commands that were run.</summary>
internal static class HistoryCommand
{
    private static readonly Option<bool> s_commands = new("--commands")
    {
        Description = "Only the commands, which needs no running member. Without it --json has only the changes of leader.",
    };

    public static CommandDefinition Definition { get; } =
        new(
            "history",
            "Show who ran which command that may change the cluster, and every change of leader: when, to which member, and why.",
            static (context, parsed, cancel) => parsed.GetValue(s_commands) ? CommandsAsync(context, cancel) : RunAsync(context, cancel)
        )
        {
            Guard = CommandGuard.Reads,
            Options = [s_commands],
            Examples = ["history --json                       one object for each timeline that ended"],
        };

    public static async Task<ExitCode> RunAsync(CommandContext context, CancellationToken cancel)
    {
        if (!context.Options.Json)
            await CommandsAsync(context, cancel);
        PatroniAnswer answer = (await PatroniApi.AskAnyAsync(context, "GET", "/history", "", cancel)).Succeeded("The history");
        IReadOnlyList<TimelineEnd> history = Parse(answer.Text);
        if (context.Options.Json)
            context.Report.Json(history);
        else if (history.Count == 0)
            context.Report.Good("history", "the leader's role never moved");
        else
            context.Report.Table(
                "history",
                ["timeline", "ended at", "when", "new leader", "reason"],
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
            context.Report.Line("commands", "none is recorded");
        else
            context.Report.Table(
                "commands",
                ["when", "who", "command", "result"],
                records.Select(static r => new[] { $"{r.At:u}", $"{r.User}@{r.Machine}", r.Command, Result(r.ExitCode) })
            );
        return ExitCode.Success;

        static string Result(int? code) =>
            code switch
            {
                null => "running, or killed",
                0 => "done",
                _ => $"exit code {code}",
            };
    }

    /// <param name="json">Patroni's rows: timeline, position, reason, and in newer rows the time and the new leader.</param>
    internal static IReadOnlyList<TimelineEnd> Parse(string json)
    {
        using JsonDocument document = JsonDocument.Parse(json);
        return
        [
            .. document
                .RootElement.EnumerateArray()
                .Select(static row =>
                {
                    JsonElement[] cells = [.. row.EnumerateArray()];
                    string Cell(int index) => index < cells.Length ? cells[index].ToString() : "";
                    return new TimelineEnd(cells[0].GetInt32(), Position(cells[1].GetInt64()), Cell(2), Cell(3), Cell(4));
                }),
        ];
    }

    // As PostgreSQL writes an LSN: both halves of 64 bits.
    private static string Position(long lsn) => string.Create(CultureInfo.InvariantCulture, $"{lsn >> 32:X}/{lsn & 0xffffffff:X}");
}

/// <summary>The end of a timeline.</summary>
internal sealed record TimelineEnd(int Timeline, string Position, string Reason, string At, string Leader);
