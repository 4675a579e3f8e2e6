using System.CommandLine;
using System.CommandLine.Help;
using HAPostgres.Runtime.Cli;

namespace HAPostgres.Runtime.Commands;

/// <summary>The commands, and the help above them.</summary>
internal static class CommandLine
{
    public const string ExitCodes = """


        Exit codes: 0 success; 1 operation or check failed; 2 changes pending (plan);
        3 invalid usage; 4 Docker unreachable; 5 not a Swarm manager; 6 artifact
        mismatch; 7 missing prerequisite; 8 timeout; 9 not confirmed; 10 restored
        database differs; 130 canceled.
        """;

    /// <summary>Those that work with a swarm.</summary>
    public static IReadOnlyList<CommandDefinition> Commands { get; } =
    [
        SetupCommand.Definition,
        PlanCommand.Definition,
        DeployCommand.Definition,
        VerifyCommand.Definition,
        StatusCommand.Definition,
        SwitchoverCommand.Definition,
        FailoverCommand.Definition,
        RestartCommand.Definition,
        DrainCommand.Definition,
        ReloadCommand.Definition,
        ReinitCommand.Definition,
        PauseCommand.Definition,
        ResumeCommand.Definition,
        HistoryCommand.Definition,
        LogsCommand.Definition,
        PsqlCommand.Definition,
        SecretsCommand.Definition,
        CertsCommand.Definition,
        DoctorCommand.Definition,
        BackupCommand.Definition,
        BackupsCommand.Definition,
        RestorePointCommand.Definition,
        RestoreCommand.Definition,
        PromoteCommand.Definition,
        DemoteCommand.Definition,
        DrillCommand.Definition,
        StopCommand.Definition,
        StartCommand.Definition,
        RemoveCommand.Definition,
        UpCommand.Definition,
    ];

    /// <param name="compiled">The cluster that the program was compiled for; null for one that reads the rendered files of any.</param>
    public static RootCommand Build(ClusterTopology? compiled)
    {
        RootCommand root = new(
            $"Deploy and operate {(compiled is null ? "a" : $"{compiled.Name}, a")} PostgreSQL cluster on Docker Swarm."
        );
        HelpOption help = root.Options.OfType<HelpOption>().Single();
        help.Action = new DetailedHelp((HelpAction)help.Action!, CommandOverview.Write, ExitCodes.TrimStart());
        root.Options.OfType<VersionOption>().Single().Action = new ProgramVersion(compiled);
        foreach (Option option in GlobalOptions.All)
            root.Options.Add(option);
        foreach (CommandDefinition command in Commands)
            root.Subcommands.Add(command.Build(compiled));
        root.Subcommands.Add(new DevCommand(compiled).Build());
        root.Subcommands.Add(CheckCommand.Build(compiled));
        root.Subcommands.Add(CompletionCommand.Build());
        ProgramName.TellApart(root);
        return root;
    }
}
