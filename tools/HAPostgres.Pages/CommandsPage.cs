using System.CommandLine;
using System.Text;
using HAPostgres.Cli;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Commands;

namespace HAPostgres.Pages;

/// <summary>Every command with its options, as the program's own help has them.</summary>
internal static class CommandsPage
{
    private const string Begin = """
        # Commands

        Made from the program's own help by tools/HAPostgres.Pages.

        | where | how |
        |---|---|
        | in a project with the package HAPostgres | `dotnet run --project deploy -- COMMAND`: the cluster is compiled in, and rendered files of another one are refused |
        | anywhere with .NET | `hapg COMMAND`, the dotnet tool HAPostgres.Cli: the cluster is that of the rendered files, here or above, or in `--artifacts` |
        | on a manager with Docker alone | `scripts/hapg.sh COMMAND` among the rendered files runs hapg in the image `hapostgres/cli`, and so do `setup.sh`, `deploy.sh`, `status.sh` and `remove.sh` |
        | in code | `ClusterClient` of the package HAPostgres: `SetupAsync`, `PlanAsync`, `DeployAsync`, `StatusAsync`, `VerifyAsync`, `SwitchoverAsync`. A failure is a `DeployException` with message, remedy and exit code. Nothing asks for a confirmation |

        Every command can be run again, and does only what is missing. After Ctrl-C it removes its own one-shot services and ends with 130; `status --watch`, `status --serve` and `logs --follow` end with 0.


        """;

    private const string ExitCodes = """

        ## Exit codes

        | code | meaning | what to do |
        |---|---|---|
        | 0 | done | |
        | 1 | the operation, or a check of `verify`, failed | the message names it |
        | 2 | `plan` found changes | `deploy` |
        | 3 | bad usage | `--help` |
        | 4 | no engine answers | start it, or name another with `--host` |
        | 5 | no swarm, or not a manager | `docker swarm init`, or `--host` of a manager |
        | 6 | the rendered files do not fit the program, or were edited by hand | `dotnet build` |
        | 7 | something is missing or taken: label, directory, secret, image, port | `setup`, or what the message says |
        | 8 | a wait reached `--timeout` | `status`; run it again |
        | 9 | not confirmed | answer, or `--yes` |
        | 130 | cancelled | run it again |

        """;

    private const string Guards = """

        ## What a command waits for

        A command that changes the cluster takes its lock, the service `<cluster>-deploy-lock` without a task, whose labels say which command of which user holds it and since when. A second command is refused and names
        them. The lock of a program that died is free after 18 s without a renewal. Where maintenance mode (`pause`) cannot be read, a command that is refused in it is refused, too.

        | command | in maintenance mode | while Swarm updates a member |
        |---|---|---|

        """;

    public static string Write()
    {
        RootCommand root = CommandLine.Build(compiled: null);
        root.Subcommands.Add(BuildCommandLine.Build());
        StringBuilder page = new(Begin.ReplaceLineEndings("\n"));
        page.Append("| command | does |\n|---|---|\n");
        foreach (Command command in root.Subcommands)
            page.Append($"| [`{command.Name}`](#{command.Name}) | {Cell(command.Description)} |\n");
        page.Append("\n## Options of every command\n\n");
        Options(page, root.Options);
        page.Append(ExitCodes.ReplaceLineEndings("\n")).Append(Guards.ReplaceLineEndings("\n"));
        foreach ((string name, CommandGuard guard) in CommandLine.Commands.Select(static c => (c.Name, c.Guard)))
        {
            if (guard.Locks)
                page.Append(
                    $"| `{name}` | {(guard.Maintenance == InMaintenance.Allowed ? "runs" : "refused")} | "
                        + $"{(guard.RefusedInRollout ? "refused" : "runs")} |\n"
                );
        }
        foreach (Command command in root.Subcommands)
            Section(page, command);
        return page.ToString();
    }

    private static void Section(StringBuilder page, Command command)
    {
        page.Append($"\n## {command.Name}\n\n{command.Description}\n");
        if (command is DetailedCommand detailed)
            page.Append(
                "\n```\n"
                    + $"{detailed.Details.Replace(CommandLine.ExitCodes, "\n", StringComparison.Ordinal).ReplaceLineEndings("\n").TrimEnd()}\n"
                    + "```\n"
            );
        if (command.Arguments.Count > 0 || command.Options.Count > 0)
            page.Append('\n');
        foreach (Argument argument in command.Arguments)
            page.Append($"- `{argument.Name}`: {argument.Description}\n");
        if (command.Arguments.Count > 0 && command.Options.Count > 0)
            page.Append('\n');
        if (command.Options.Count > 0)
            Options(page, command.Options);
    }

    private static void Options(StringBuilder page, IEnumerable<Option> options)
    {
        page.Append("| option | |\n|---|---|\n");
        foreach (Option option in options.Where(static o => !o.Hidden))
            page.Append(
                $"| `{string.Join("`, `", option.Aliases.Prepend(option.Name))}{(option.HelpName is { } value ? $" <{value}>" : "")}` | "
                    + $"{Cell(option.Description)} |\n"
            );
    }

    private static string Cell(string? text) =>
        (text ?? "")
            .ReplaceLineEndings(" ")
            .Replace("|", "\\|", StringComparison.Ordinal)
            // Markdown takes the name of a placeholder for a tag.
            .Replace("<", "&lt;", StringComparison.Ordinal);
}
