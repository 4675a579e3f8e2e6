using System.CommandLine;

namespace HAPostgres.Runtime.Commands;

/// <summary>The program's help: the commands in groups, with one line each. A command's own help has its details and options.</summary>
internal static class CommandOverview
{
    public static IReadOnlyList<(string Title, (string Name, string Summary)[] Commands)> Groups { get; } =
    [
        (
            "Develop",
            [
                ("check", "Validate the manifest"),
                ("build", "Render the deployment files"),
                ("dev", "Run the cluster on this machine"),
                ("completion", "Print a shell completion script"),
            ]
        ),
        (
            "Deploy",
            [
                ("up", "Run setup, deploy and verify"),
                ("setup", "Prepare the swarm and the hosts"),
                ("plan", "Preview changes and their impact"),
                ("deploy", "Apply changes with a rolling update"),
                ("verify", "Check that the cluster works and matches the manifest"),
                ("remove", "Remove the stack, and keep the data by default"),
            ]
        ),
        (
            "Inspect",
            [
                ("status", "Show the state of the cluster"),
                ("doctor", "Diagnose problems and print their repairs"),
                ("logs", "Show the logs of all hosts"),
                ("history", "Show past commands and leader changes"),
                ("psql", "Connect to the leader or a replica"),
            ]
        ),
        (
            "Maintain",
            [
                ("drain", "Take a host out of service for a reboot"),
                ("restart", "Restart PostgreSQL, one member at a time"),
                ("reload", "Reload the configuration"),
                ("reinit", "Delete a replica's data and rebuild it"),
                ("pause", "Disable automatic failover"),
                ("resume", "Enable automatic failover"),
                ("stop", "Shut down the cluster"),
                ("start", "Start a stopped cluster"),
                ("secrets", "Rotate or fetch passwords"),
                ("certs", "List or renew certificates, or rotate the CA"),
            ]
        ),
        (
            "Change the leader",
            [
                ("switchover", "Promote a replica without losing commits"),
                ("failover", "Promote a replica if there is no leader (can lose commits)"),
                ("drill", "Inject real failures and measure the downtime"),
                ("promote", "Make a standby cluster writable, or finish an import"),
                ("demote", "Turn this cluster into a standby"),
            ]
        ),
        (
            "Back up and restore",
            [
                ("backup", "Take a backup"),
                ("backups", "List the backups"),
                ("restore-point", "Create a named restore point"),
                ("restore", "Restore the cluster (discards later writes) or one database"),
            ]
        ),
    ];

    public static void Write(Command root, TextWriter output)
    {
        output.WriteLine(root.Description);
        output.WriteLine();
        output.WriteLine($"Usage: {root.Name} COMMAND [OPTIONS]");
        foreach ((string title, (string Name, string Summary)[] commands) in Groups)
        {
            output.WriteLine();
            output.WriteLine($"{title}:");
            // A deployment project has no "build" command.
            foreach ((string name, string summary) in commands.Where(c => root.Subcommands.Any(s => s.Name == c.Name)))
                output.WriteLine($"  {name, -15}{summary}");
        }
        output.WriteLine();
        output.WriteLine("Add --help to a command for its options, examples and exit codes.");
        output.WriteLine("Use --host to select a Swarm manager, and --version to print the version.");
    }
}
