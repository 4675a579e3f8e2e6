using System.CommandLine;
using System.Diagnostics;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Cli;

/// <summary>A command that works with a manager of the swarm: its options and help, and what it does.</summary>
/// <param name="Description">One sentence or two.</param>
/// <param name="Work">Runs under the command's guard, with the token that this gives.</param>
internal sealed record CommandDefinition(
    string Name,
    string Description,
    Func<CommandContext, ParseResult, CancellationToken, Task<ExitCode>> Work
)
{
    /// <summary>Of <c>setup</c> and <c>up</c>.</summary>
    public static Option<bool> NewSwarm { get; } =
        new("--new-swarm")
        {
            Description = "Reuse this machine's passwords and certificates on a new swarm that replaces the original swarm.",
        };

    public required CommandGuard Guard { get; init; }

    public IReadOnlyList<Argument> Arguments { get; init; } = [];

    public IReadOnlyList<Option> Options { get; init; } = [];

    /// <summary>What follows the program's name, and after two blanks or more what it is for.</summary>
    public IReadOnlyList<string> Examples { get; init; } = [];

    /// <summary>What an exit code means here, where the common table is not enough.</summary>
    public string ExitCodes { get; init; } = "";

    /// <summary>Whether a program that it starts takes over the terminal, Ctrl-C included.</summary>
    public bool OwnsTerminal { get; init; }

    /// <summary>Whether the rendered stack must fit the program before the swarm is even asked.</summary>
    public bool NeedsStack { get; init; }

    /// <summary>In the place of <see cref="Guard"/> where these arguments change nothing of the cluster; else null.</summary>
    public Func<ParseResult, CommandGuard?> LesserGuard { get; init; } = static _ => null;

    /// <summary>Whether another program reads standard output, so that warnings must go to standard error.</summary>
    public Func<ParseResult, bool> PrintsDocument { get; init; } = static _ => false;

    /// <summary>Reports a swarm that cannot be used and has a known repair, before the command fails with that error.</summary>
    public Action<RunOptions, Reporter, DeployException>? ReportUnreachable { get; init; }

    /// <summary>What has to hold before these arguments may change anything.</summary>
    public GuardRequest Request(ParseResult parsed) => GuardOptions.Read(LesserGuard(parsed) ?? Guard, Name, parsed);

    /// <param name="compiled">The cluster that the program was compiled for; null for one that reads the rendered files of any.</param>
    public Command Build(ClusterTopology? compiled) =>
        Build(
            (parsed, run, report, cancel) =>
                ClusterSession.OpenAsync(compiled, run, report, ofThisSwarm: parsed.GetResult(NewSwarm) is null, NeedsStack, cancel)
        );

    public Command Build(OpenSession open)
    {
        DetailedCommand command = new(Name, Description, Details());
        foreach (Argument argument in Arguments)
            command.Arguments.Add(argument);
        foreach (Option option in Options.Concat(GuardOptions.Of(Guard)))
            command.Options.Add(option);
        // What awaits is cancelled by Ctrl-C; what blocks gets it itself.
        if (OwnsTerminal)
            command.SetAction(parsed => RunAsync(open, parsed, CancellationToken.None).GetAwaiter().GetResult());
        else
            command.SetAction((parsed, cancel) => RunAsync(open, parsed, cancel));
        return command;
    }

    /// <summary>Runs the command in an open session, with its guard and its audit record.</summary>
    public async Task<ExitCode> RunAsync(CommandContext context, ParseResult parsed, CancellationToken cancel)
    {
        try
        {
            string line = string.Join(' ', parsed.Tokens.Select(static t => t.Value));
            return await AuditLog.RunAsync(context, Request(parsed), line, token => Work(context, parsed, token), cancel);
        }
        finally
        {
            context.Report.Summary();
        }
    }

    private string Details() =>
        string.Concat(
            $"Examples:\n  {string.Join("\n  ", Examples)}",
            CommandLine.ExitCodes,
            ExitCodes.Length == 0 ? "" : $"\n{ExitCodes}"
        );

    private Task<int> RunAsync(OpenSession open, ParseResult parsed, CancellationToken cancel)
    {
        RunOptions run = GlobalOptions.Read(parsed);
        Reporter report =
            !run.Json && PrintsDocument(parsed)
                ? new(json: false, Console.Error, Console.Error, Console.IsErrorRedirected) { Verbose = run.Verbose }
                : new(run.Json) { Verbose = run.Verbose };
        return FailureReport.GuardAsync(
            Name,
            report,
            run.Verbose,
            async () =>
            {
                using CommandContext context = await OpenAsync();
                using SwarmClient swarm = context.Swarm;
                Activity.Current?.SetTag("hapostgres.cluster", context.Topology.Name);
                return await RunAsync(context, parsed, cancel);
            },
            cancel
        );

        async Task<CommandContext> OpenAsync()
        {
            try
            {
                RequestRetries retries = new(TimeProvider.System);
                Task<CommandContext> ConnectAsync() => retries.SendAsync(() => open(parsed, run, report, cancel), cancel);
                return await (
                    Request(parsed).Guard.AwaitsManager
                        ? retries.DuringAsync(ConnectAsync, text => report.Warn("manager", text), cancel)
                        : ConnectAsync()
                );
            }
            catch (DeployException e) when (e.Command is not null)
            {
                ReportUnreachable?.Invoke(run, report, e);
                throw;
            }
        }
    }
}

/// <summary>Connects to the cluster that a command operates on.</summary>
internal delegate Task<CommandContext> OpenSession(ParseResult parsed, RunOptions run, Reporter report, CancellationToken cancel);
