using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.RegularExpressions;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Status.Logs;

namespace HAPostgres.Runtime.Commands;

/// <summary>Logs of services on any host, through the manager: in the order of time, or as they come.</summary>
internal static class LogsCommand
{
    private static readonly Argument<string?> s_service = new("service")
    {
        Description = "Service name, such as patroni-node1, etcd1, pgbouncer or haproxy. Default: all services.",
        Arity = ArgumentArity.ZeroOrOne,
    };
    private static readonly Option<bool> s_follow = new("--follow", "-f") { Description = "Stream new lines until you press Ctrl-C." };
    private static readonly Option<TimeSpan?> s_since = new("--since")
    {
        Description = "Show only lines newer than this duration, such as 10min.",
        HelpName = "duration",
        CustomParser = static r => DurationText.Parse(r),
    };
    private static readonly Option<int?> s_tail = new("--tail")
    {
        Description = "Number of lines to show from the end of each task's log.",
        HelpName = "lines",
    };
    private static readonly Option<string?> s_level = new("--level")
    {
        Description = "Minimum severity: info, warning or error. Lines of unknown severity are always shown.",
    };
    private static readonly Option<Regex?> s_grep = new("--grep")
    {
        Description = "Show only lines that match this .NET regular expression. Prefix it with (?i) to ignore case.",
        HelpName = "expression",
        CustomParser = static r => Expression(r),
    };

    static LogsCommand() => s_level.AcceptOnlyFromAmong([.. LogLevels.All]);

    public static CommandDefinition Definition { get; } =
        new("logs", "Show service logs from all hosts in chronological order.", RunAsync)
        {
            Guard = CommandGuard.Reads,
            Arguments = [s_service],
            Options = [s_follow, s_since, s_tail, s_level, s_grep],
            Examples =
            [
                "logs patroni-node1 --tail 50         show the last 50 lines of a member",
                "logs --since 10min                   show the last ten minutes of all services",
                "logs --since 1h --level error        show errors from all hosts",
                "logs patroni-node1 --grep deadlock   search a member's log",
            ],
        };

    private static Regex? Expression(ArgumentResult result)
    {
        string text = result.Tokens.Count > 0 ? result.Tokens[0].Value : "";
        try
        {
            // Takes a time that grows with the line alone, whatever the expression.
            return new Regex(text, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            result.AddError($"--grep {text}: {e.Message}");
            return null;
        }
    }

    private static readonly Lock s_console = new();

    private static async Task<ExitCode> RunAsync(CommandContext context, ParseResult parsed, CancellationToken cancel)
    {
        bool follow = parsed.GetValue(s_follow);
        Usage.RejectConflict(follow && context.Options.Json, "--follow cannot be combined with --json.");
        LogFilter filter = new(parsed.GetValue(s_since), parsed.GetValue(s_tail), parsed.GetValue(s_level), parsed.GetValue(s_grep));
        LogReader reader = new(context, filter, follow);
        IReadOnlyList<string> wanted = await reader.ServicesAsync(parsed.GetValue(s_service), cancel);
        int width = wanted.Count > 1 ? wanted.Max(static n => n.Length) : 0;
        if (follow)
            return await Wait.UntilCancelledAsync(
                () => Task.WhenAll(wanted.Select(n => reader.ReadAsync(n, (_, line) => Write(line, width), cancel))),
                cancel
            );
        using LogSpool logs = new();
        Task all = Task.WhenAll(wanted.Select(n => reader.ReadAsync(n, logs.Add, cancel)));
        // What was read is shown, also where one service's log cannot be had.
        await Wait.CompletionAsync(all);
        if (context.Options.Json)
            context.Report.JsonList(logs.InOrder());
        else
            foreach (LogLine line in logs.InOrder())
                Write(line, width);
        await all;
        return ExitCode.Success;
    }

    /// <param name="width">Of the longest name; 0 where all lines are of one service.</param>
    private static void Write(LogLine line, int width)
    {
        lock (s_console)
            Console.Out.WriteLine($"{(width > 0 ? line.Service.PadRight(width) + " | " : "")}{line.Time} {line.Text}");
    }
}
