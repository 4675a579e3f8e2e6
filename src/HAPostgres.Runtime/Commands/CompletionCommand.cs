using System.CommandLine;
using HAPostgres.Runtime.Cli;

namespace HAPostgres.Runtime.Commands;

/// <summary>Writes the script that lets a shell ask the program itself what may follow.</summary>
internal static class CompletionCommand
{
    private const string Bash = """
        # Bash completion for @NAME@. Source this script, or save it in /etc/bash_completion.d.
        _hapostgres_@ID@() {
          local IFS=$'\n'
          COMPREPLY=($(compgen -W "$(@PROGRAM@ "[suggest:$COMP_POINT]" "$COMP_LINE" 2>/dev/null)" -- "${COMP_WORDS[COMP_CWORD]}"))
        }
        complete -o default -F _hapostgres_@ID@ @NAME@
        """;

    public static Command Build()
    {
        Argument<string> shell = new("shell") { Description = "Shell to generate the script for. Only bash is supported." };
        shell.AcceptOnlyFromAmong("bash");
        DetailedCommand command = new(
            "completion",
            "Print a shell completion script for commands, options and values.",
            """
            Examples:
              source <(hapg completion bash)       enable completion in this shell

            Exit codes: 0 success; 3 invalid usage.
            """
        )
        {
            shell,
        };
        command.SetAction(static _ => Console.Out.WriteLine(Script(ProgramFile.Path, Environment.ProcessPath)));
        return command;
    }

    /// <param name="assembly">What was started.</param>
    /// <param name="process">Its process: the program, or the dotnet host that runs it.</param>
    internal static string Script(string assembly, string? process)
    {
        string name = Path.GetFileNameWithoutExtension(assembly);
        bool hosted = Path.GetFileNameWithoutExtension(process) == "dotnet";
        string program = hosted ? $"{Quoted(process!)} {Quoted(Path.GetFullPath(assembly))}" : Quoted(process ?? name);
        return Bash.Replace("@NAME@", name, StringComparison.Ordinal)
            .Replace("@ID@", new string([.. name.Select(static c => char.IsAsciiLetterOrDigit(c) ? c : '_')]), StringComparison.Ordinal)
            .Replace("@PROGRAM@", program, StringComparison.Ordinal);
    }

    private static string Quoted(string text) => $"'{text.Replace("'", "'\\''", StringComparison.Ordinal)}'";
}
