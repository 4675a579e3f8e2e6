using System.CommandLine;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Workflows;
using HAPostgres.Runtime.Workflows.Deploy;
using HAPostgres.Runtime.Workflows.Repair;
using HAPostgres.Runtime.Workflows.Restore;
using HAPostgres.Runtime.Workflows.Setup;

namespace HAPostgres.Runtime.Commands;

internal static class UpCommand
{
    private static readonly Option<string[]> s_confirm = new("--confirm")
    {
        Description = "Confirm --delete-data or a rebuild with the member name instead of a prompt. Repeatable.",
        HelpName = "name",
        AllowMultipleArgumentsPerToken = false,
    };

    private static readonly Option<string?> s_restore = new("--restore")
    {
        Description =
            "Restore the latest data from the backup repositories before 'verify', for disaster recovery on new hosts. Specify the "
            + "cluster name to confirm that its data is replaced.",
        HelpName = "cluster",
    };

    public static CommandDefinition Definition { get; } =
        new("up", "Run setup, deploy and verify in sequence.", static async (context, parsed, cancel) =>
        {
            string? restore = parsed.GetValue(s_restore);
            if (restore is not null && restore != context.Topology.Name)
                throw new DeployException(
                    ExitCode.NotConfirmed,
                    $"--restore {restore} does not match the cluster name. Nothing was changed.",
                    $"Use --restore {context.Topology.Name}."
                );
            if (restore is not null && await new ImportHistory(context).IsPendingAsync(cancel))
                throw DeployException.BadUsage("--restore cannot be combined with an import.", "Remove importFrom from the manifest.");
            IReadOnlyList<UnfinishedOperation> unfinished = await UnfinishedOperation.ReadAsync(context, cancel);
            // If the restore of a previous 'up --restore' is unfinished, the cluster is already deployed.
            if (unfinished.All(static o => o.Kind != OperationKind.Restore))
            {
                // With --restore, the guard has checked only the conflicts of a restore.
                if (
                    unfinished.LastOrDefault(static o =>
                        o.Kind == OperationKind.Upgrade || !Conflicts.Allows(o.Kind, OperationKind.Deploy)
                    ) is
                    { } conflict
                )
                    throw conflict.Rejection("up");
                using DeploySequence deploy = new(context, DeployCommand.Read(parsed, s_confirm), cancel)
                {
                    Setup = () => ClusterSetup.RunAsync(context, parsed.GetValue(SetupCommand.TakeData) ?? [], cancel),
                    Repairs = restore is null,
                };
                await deploy.RunAsync(rebuild: false);
                context.Report.Good(deploy.Result.Subject, deploy.Result.Text);
            }
            if (restore is not null)
                await new WorkflowRunner(context).RunAsync(new RestoreWorkflow(context, new(restore)), cancel);
            context.Report.Step("Verifying the cluster");
            return await VerifyCommand.RunAsync(context, cancel);
        })
        {
            Guard = new(true, InMaintenance.RefusedWhenSeen, false, "Patroni would not start PostgreSQL on a restarted member")
            {
                Operation = OperationKind.Deploy,
                Repairs = RepairScope.All,
            },
            LesserGuard = static parsed =>
                parsed.GetValue(s_restore) is null
                    ? null
                    : Definition!.Guard with
                    {
                        Operation = OperationKind.Restore,
                        Repairs = RepairScope.Infrastructure,
                    },
            NeedsStack = true,
            Options =
            [
                DeployCommand.RemoveMembers,
                DeployCommand.DeleteData,
                s_confirm,
                CommandDefinition.NewSwarm,
                SetupCommand.TakeData,
                s_restore,
            ],
            Examples =
            [
                "up --yes                             create and verify a cluster",
                "up --yes --restore orders            recover from backups on new hosts",
            ],
        };
}
