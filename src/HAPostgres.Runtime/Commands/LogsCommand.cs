using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.RegularExpressions;
using Docker.DotNet;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands.Logs;
using HAPostgres.Runtime.Swarm;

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
        new(
            "logs",
            "Show service logs from all hosts in chronological order.",
            static (context, parsed, cancel) =>
                parsed.GetValue(s_follow) && context.Options.Json
                    ? throw new DeployException(
                        ExitCode.BadUsage,
                        "--follow cannot be combined with --json.",
                        "Specify only one of these options."
                    )
                    : RunAsync(
                        context,
                        new LogsRequest
                        {
                            Service = parsed.GetValue(s_service),
                            Follow = parsed.GetValue(s_follow),
                            Since = parsed.GetValue(s_since),
                            Tail = parsed.GetValue(s_tail),
                            Level = parsed.GetValue(s_level),
                            Grep = parsed.GetValue(s_grep),
                        },
                        cancel
                    )
        )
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

    public static async Task<ExitCode> RunAsync(CommandContext context, LogsRequest request, CancellationToken cancel)
    {
        string prefix = $"{context.Topology.Name}_";
        List<string> names =
        [
            .. (await context.Swarm.ServicesAsync(context.Topology.Name, cancel)).Select(s => s.Spec!.Name![prefix.Length..]),
        ];
        if (names.Count == 0)
            throw new DeployException(ExitCode.Failed, $"{context.Topology.Name} is not deployed in this swarm.", "Run 'deploy' first.");
        if (request.Service is { } asked && !names.Contains(asked))
            throw new DeployException(ExitCode.BadUsage, $"There is no service '{asked}'.", $"Services: {string.Join(", ", names)}.");
        List<string> wanted = request.Service is null ? names : [request.Service];
        int width = wanted.Count > 1 ? wanted.Max(static n => n.Length) : 0;
        if (request.Follow)
            return await Wait.UntilCancelledAsync(
                () => Task.WhenAll(wanted.Select(n => ReadAsync(context, prefix, n, request, (_, line) => Write(line, width), cancel))),
                cancel
            );
        using LogSpool logs = new();
        Task all = Task.WhenAll(wanted.Select(n => ReadAsync(context, prefix, n, request, logs.Add, cancel)));
        // What was read is shown, also where one service's log cannot be had.
        await all.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (context.Options.Json)
            context.Report.JsonList(logs.InOrder());
        else
            foreach (LogLine line in logs.InOrder())
                Write(line, width);
        await all;
        return ExitCode.Success;
    }

    /// <param name="take">Gets each line, and which task wrote it.</param>
    private static async Task ReadAsync(
        CommandContext context,
        string prefix,
        string name,
        LogsRequest request,
        Action<string, LogLine> take,
        CancellationToken cancel
    )
    {
        ServiceLogsParameters parameters = new()
        {
            ShowStdout = true,
            ShowStderr = true,
            Follow = request.Follow,
            Timestamps = true,
            Details = true,
            Tail = request.Tail?.ToString(System.Globalization.CultureInfo.InvariantCulture) ?? "all",
            Since = request.Since is { } since
                ? new DateTimeOffset(DateTime.UtcNow - since)
                    .ToUnixTimeSeconds()
                    .ToString(System.Globalization.CultureInfo.InvariantCulture)
                : null,
        };
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        if (!request.Follow)
            limit.CancelAfter(context.Options.Timeout);
        string service = prefix + name;
        using MultiplexedStream stream = await context.Swarm.Api.Swarm.GetServiceLogsAsync(service, false, parameters, limit.Token);
        byte[] buffer = new byte[1 << 15];
        Dictionary<MultiplexedStream.TargetStream, LogLines> outputs = [];
        Dictionary<string, LogLevels> tasks = [];
        Task<MultiplexedStream.ReadResult> ReadAsync() => stream.ReadOutputAsync(buffer, 0, buffer.Length, limit.Token);
        while (await ServiceLog.ReadAsync(service, ReadAsync) is { EOF: false } read)
        {
            if (!outputs.TryGetValue(read.Target, out LogLines? lines))
                outputs[read.Target] = lines = new LogLines();
            Take(lines.Take(buffer.AsSpan(0, read.Count)));
        }
        Take(outputs.Values.Select(static o => o.Rest).Where(static t => t.Length > 0));

        void Take(IEnumerable<string> lines)
        {
            foreach (string line in lines)
            {
                // The time, which node, service and task, and the text.
                if (line.TrimEnd('\r').Split(' ', 3) is not [var time, var task, .. var rest])
                    continue;
                string text = string.Concat(rest);
                if (!tasks.TryGetValue(task, out LogLevels? levels))
                    tasks[task] = levels = new LogLevels(name);
                LogLine read = new(time, name, levels.Of(text), text);
                if (LogLevels.Shows(request.Level, read.Level) && request.Grep?.IsMatch(text) != false)
                    take(task, read);
            }
        }
    }

    /// <param name="width">Of the longest name; 0 where all lines are of one service.</param>
    private static void Write(LogLine line, int width)
    {
        lock (s_console)
            Console.Out.WriteLine($"{(width > 0 ? line.Service.PadRight(width) + " | " : "")}{line.Time} {line.Text}");
    }
}

internal sealed record LogsRequest
{
    /// <summary>Its name inside the stack; null for all.</summary>
    public string? Service { get; init; }

    public bool Follow { get; init; }

    /// <summary>Only lines that are not older; null for all.</summary>
    public TimeSpan? Since { get; init; }

    /// <summary>Only the last lines of each task; null for all.</summary>
    public int? Tail { get; init; }

    /// <summary>Only lines that are as serious, one of <see cref="LogLevels.All"/>; null for all.</summary>
    public string? Level { get; init; }

    /// <summary>Only lines whose text has it; null for all.</summary>
    public Regex? Grep { get; init; }
}
