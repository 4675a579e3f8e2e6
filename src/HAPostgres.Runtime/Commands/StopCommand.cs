using System.CommandLine;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Workflows.Lifecycle;

namespace HAPostgres.Runtime.Commands;

internal static class StopCommand
{
    private static readonly Option<string?> s_confirm = new("--confirm")
    {
        Description = "Confirm with the cluster name instead of a prompt.",
        HelpName = "cluster",
    };

    public static CommandDefinition Definition { get; } =
        new("stop", "Shut down the cluster cleanly. All data is kept. Run 'start' to start it again.", static (context, parsed, cancel) =>
            OperationOutput.RunAsync(
                context,
                new StopWorkflow(context, parsed.GetValue(s_confirm)),
                _ => ("stopped", $"{context.Topology.Name}. Its data is kept. Run 'start' to start it again.", new { Stopped = true }),
                cancel
            )
        )
        {
            Guard = new(true, InMaintenance.Refused, true, "Patroni would exit without stopping PostgreSQL")
            {
                WorksStopped = true,
                Operation = OperationKind.Stop,
            },
            Options = [s_confirm, GuardOptions.DryRun],
            Examples =
            [
                "stop                                 stop before powering off all hosts",
                "stop --confirm orders                stop without a prompt",
            ],
        };
}
