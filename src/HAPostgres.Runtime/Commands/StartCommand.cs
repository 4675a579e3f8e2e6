using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Workflows.Lifecycle;
using HAPostgres.Runtime.Workflows.Repair;

namespace HAPostgres.Runtime.Commands;

internal static class StartCommand
{
    public static CommandDefinition Definition { get; } =
        new("start", "Start a cluster after 'stop'. The previous leader becomes the leader again.", static (context, _, cancel) =>
            OperationOutput.RunAsync(
                context,
                new StartWorkflow(context),
                done => ("started", context.Topology.Name + (done.Steps.Count == 0 ? " is not stopped" : ""), new { Stopped = false }),
                cancel
            )
        )
        {
            Guard = new(true, InMaintenance.Allowed, false, "the members are stopped, so maintenance mode does not apply")
            {
                WorksStopped = true,
                Operation = OperationKind.Start,
                Repairs = RepairScope.Infrastructure,
            },
            Options = [GuardOptions.DryRun],
            Examples = ["start                                start and wait until the cluster is ready"],
        };
}
