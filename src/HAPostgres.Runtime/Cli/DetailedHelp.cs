using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;

namespace HAPostgres.Runtime.Cli;

/// <summary>A command whose own help ends with examples and exit codes, which the list of all commands leaves out.</summary>
internal sealed class DetailedCommand(string name, string summary, string details) : Command(name, summary)
{
    public string Details { get; } = details;
}

/// <summary>Writes the overview for the program. For a command, writes the library's help and then the command's details.</summary>
/// <param name="defaultDetails">Follows the help of a command that has no details.</param>
internal sealed class DetailedHelp(HelpAction help, Action<Command, TextWriter> writeOverview, string defaultDetails)
    : SynchronousCommandLineAction
{
    /// <summary>A request for help needs none of the command's arguments.</summary>
    public override bool ClearsParseErrors => true;

    public override int Invoke(ParseResult parseResult)
    {
        Command command = parseResult.CommandResult.Command;
        TextWriter output = parseResult.InvocationConfiguration.Output;
        if (command is RootCommand)
        {
            writeOverview(command, output);
            return 0;
        }
        int code = help.Invoke(parseResult);
        output.WriteLine((command as DetailedCommand)?.Details ?? defaultDetails);
        return code;
    }
}
