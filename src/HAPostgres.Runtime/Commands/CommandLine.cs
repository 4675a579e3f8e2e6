using System.CommandLine;
using HAPostgres.Runtime.Cli;

namespace HAPostgres.Runtime.Commands;

/// <summary>The commands, and the help above them.</summary>
internal static class CommandLine
{
    public const string ExitCodes = """


        Exit codes: 0 done; 1 the operation or a check failed; 3 bad usage;
        4 no engine answers; 5 no swarm, or not a manager; 6 the artifacts do not fit
        the program; 7 something is missing that setup or you provide; 8 a wait
        reached its limit; 9 not confirmed; 130 cancelled. (plan: 2 there are changes.)
        """;

    private const string Examples = """
        Examples:
          setup --yes                          prepare swarm and hosts
          plan                                 what deploy would change and cause
          deploy                               roll out and wait until the cluster works
          verify --json                        prove it, for a pipeline
          status --host tcp://manager:2376     look at it from anywhere
          switchover                           hand the leader's role to a replica
          doctor                               what is wrong, and what to do about it
          up --yes                             all of it, for a first try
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
            $"Deploys and operates {compiled?.Name ?? "the cluster of --artifacts"}, a PostgreSQL cluster on Docker Swarm. "
                + "More about a command: --help after it."
        );
        DetailedHelp.Install(root, Examples + ExitCodes);
        root.Options.OfType<VersionOption>().Single().Action = new ProgramVersion(compiled);
        foreach (Option option in GlobalOptions.All)
            root.Options.Add(option);
        foreach (CommandDefinition command in Commands)
            root.Subcommands.Add(command.Build(compiled));
        root.Subcommands.Add(CheckCommand.Build(compiled));
        root.Subcommands.Add(CompletionCommand.Build());
        ProgramName.TellApart(root);
        return root;
    }
}
