using System.CommandLine;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Workflows.Setup;

namespace HAPostgres.Runtime.Commands;

internal static class SetupCommand
{
    /// <summary>Shared with <c>up</c>.</summary>
    public static Option<string[]> TakeData { get; } =
        new("--take-data")
        {
            Description =
                "Adopt the existing data in this member's directory, even though neither a .hapostgres marker file nor a node "
                + "label identifies its owner. Repeatable.",
            HelpName = "member",
            AllowMultipleArgumentsPerToken = false,
        };

    public static CommandDefinition Definition { get; } =
        new(
            "setup",
            "Prepare the swarm: label nodes and create missing images, directories, secrets, certificates and networks. "
                + "Also tests the overlay network between new hosts.",
            static async (context, parsed, cancel) =>
            {
                await ClusterSetup.RunAsync(context, parsed.GetValue(TakeData) ?? [], cancel);
                context.Report.Json(new { Cluster = context.Topology.Name });
                return ExitCode.Success;
            }
        )
        {
            Guard = new(true, InMaintenance.Allowed, false, "it prepares hosts, labels and secrets, and restarts nothing")
            {
                WorksStopped = true,
                WhileUnfinished = WhileUnfinished.IfHostIsDown,
            },
            NeedsStack = true,
            Options = [CommandDefinition.NewSwarm, TakeData],
            Examples =
            [
                "setup                                show the changes and prompt before applying them",
                "setup --yes --map node1=db-a         map a host to a node with a different name",
            ],
        };
}
