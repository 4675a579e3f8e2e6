using System.CommandLine;
using HAPostgres.Objects;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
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
        Description =
            "Confirm with a name instead of a prompt, as for 'deploy'. If --restore would replace existing databases, specify the "
            + "cluster name. Repeatable.",
        HelpName = "name",
        AllowMultipleArgumentsPerToken = false,
    };

    private static readonly Option<string?> s_restore = new("--restore")
    {
        Description =
            "Restore the data from the backup repositories before 'verify', for disaster recovery on new hosts. Specify the cluster name. "
            + "Applications cannot connect until the data is restored. If the cluster has databases, the command prompts before it replaces them.",
        HelpName = "cluster",
    };

    public static CommandDefinition Definition { get; } =
        new("up", "Run setup, deploy and verify in sequence.", static async (context, parsed, cancel) =>
        {
            string? restore = parsed.GetValue(s_restore);
            RestoreTarget? target = RestoreTargetOptions.Read(parsed);
            if (target is not null && restore is null)
                throw DeployException.BadUsage("A recovery target requires --restore.", $"Add --restore {context.Topology.Name}.");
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
                bool mayReplace = restore is null || await ConfirmReplacementAsync(context, cancel);
                using DeploySequence deploy = new(
                    context,
                    DeployCommand.Read(parsed, s_confirm) with
                    {
                        PrecedesRestore = restore is not null,
                    },
                    cancel
                )
                {
                    Setup = () => ClusterSetup.RunAsync(context, parsed.GetValue(SetupCommand.TakeData) ?? [], cancel),
                };
                await deploy.RunAsync(rebuild: false);
                context.Report.Good(deploy.Result.Subject, deploy.Result.Text);
                // The deployment may have started members that still had their data.
                if (!mayReplace)
                    await ConfirmReplacementAsync(context, cancel);
            }
            if (restore is not null)
                await new WorkflowRunner(context).RunAsync(new RestoreWorkflow(context, new(restore, target)), cancel);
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
                .. RestoreTargetOptions.All,
            ],
            Examples =
            [
                "up --yes                             create and verify a cluster",
                "up --yes --restore orders            recover from backups on new hosts",
            ],
        };

    /// <returns>False if no member runs or the cluster has no application's database, so that nothing had to be confirmed.</returns>
    private static async Task<bool> ConfirmReplacementAsync(CommandContext context, CancellationToken cancel)
    {
        ClusterTopology topology = context.Topology;
        if (!(await new StateReader(context).SwarmAsync(cancel)).MembersRun(topology))
            return false;
        var objects = await Observation.OfAsync(() => DeclaredObjects.ReadAsync(context, cancel), cancel);
        string[]? databases = objects
            .Known?.Found.Keys.Where(static k => k is { Kind: ItemKey.Database, What: "" or "other" })
            .Select(static k => k.Name)
            .Except(["postgres", topology.Postgres.MonitorUser])
            .ToArray();
        if (databases is [])
            return false;
        string contents = databases is null ? "its databases could not be read" : $"has {Plural.Of(databases.Length, "database")}";
        context.Report.ConfirmTyped(
            $"{topology.Name} is running, and {contents}. --restore replaces all of its data with that of the backups.",
            topology.Name,
            context.Options.Given(topology.Name)
        );
        return true;
    }
}
