using System.CommandLine;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Membership;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Rollout;
using HAPostgres.Runtime.Workflows;
using HAPostgres.Runtime.Workflows.Deploy;
using HAPostgres.Runtime.Workflows.Repair;

namespace HAPostgres.Runtime.Commands;

/// <summary>Shows the plan, asks, and applies it: member by member, until the cluster works with what was asked for.</summary>
internal static class DeployCommand
{
    /// <summary>Shared with <c>up</c>.</summary>
    public static Option<bool> RemoveMembers { get; } =
        new("--remove-members")
        {
            Description = "Remove members that are no longer in the manifest, including their services. Their data is kept on the host.",
        };

    /// <summary>Shared with <c>up</c>.</summary>
    public static Option<bool> DeleteData { get; } =
        new("--delete-data")
        {
            Description = "With --remove-members, also delete the data of the removed members. Prompts for each member's name.",
        };

    /// <summary>Shared with <c>up</c>.</summary>
    private static readonly Option<string[]> s_confirm = new("--confirm")
    {
        Description =
            "Confirm without a prompt: the member name for --delete-data or a rebuild, the role or database name for --drop, the name of a "
            + "lost database to create it empty, the ID of an import's difference, or the cluster name for --unchecked, a major upgrade, "
            + "an import and the losses of a leader change. Repeatable.",
        HelpName = "name",
        AllowMultipleArgumentsPerToken = false,
    };

    private static readonly Option<bool> s_drop = new("--drop")
    {
        Description =
            "Drop previously deployed roles and databases that are no longer in the manifest, including their data. Prompts for each name.",
    };

    private static readonly Option<bool> s_rollback = new("--rollback")
    {
        Description =
            "Roll back to the previous deployment, including its settings, with a rolling update. During a major "
            + "upgrade, return to the old version and discard all writes since the upgrade. During an import, undo the cutover or, before "
            + "the cutover, abandon the import and empty the cluster's imported databases.",
    };

    private static readonly Option<bool> s_finish = new("--finish")
    {
        Description =
            "Make a major upgrade or an import permanent, then apply any remaining changes. After an upgrade, this deletes the old "
            + "version's data. No rollback is possible afterward.",
    };

    private static readonly Option<bool> s_rebuild = new("--rebuild")
    {
        Description =
            "Apply security and minor updates: rebuild the images with the current packages, list the versions that changed, and deploy "
            + "the images that changed.",
    };

    private static readonly Option<bool> s_unchecked = new(Blocker.Unchecked)
    {
        Description =
            "Deploy even if the previous deployment or the features that its databases use cannot be read. This skips the safety "
            + "checks that compare them with the manifest. With --finish or --rollback, end an import even if its source cannot be "
            + "cleaned up. With --finish, delete the old data of a major upgrade even if the new version has no backup. "
            + "Prompts for the cluster name.",
    };

    public static CommandDefinition Definition { get; } =
        new(
            "deploy",
            "Show the plan and, after confirmation, apply it as a rolling update: etcd, settings and members, proxies, then "
                + "poolers. Stops if a service does not become healthy. First repairs a cluster that is down.",
            static async (context, parsed, cancel) =>
            {
                using DeploySequence deploy = new(context, Read(parsed, s_confirm), cancel);
                IReadOnlyList<Step> steps = await deploy.RunAsync(parsed.GetValue(s_rebuild));
                return OperationOutput.Write(context, steps, () => (deploy.Result.Subject, deploy.Result.Text, new object()));
            }
        )
        {
            Guard = new(true, InMaintenance.RefusedWhenSeen, false, "Patroni would not start PostgreSQL on a restarted member")
            {
                Operation = OperationKind.Deploy,
                Repairs = RepairScope.All,
            },
            NeedsStack = true,
            Options = [RemoveMembers, DeleteData, s_drop, s_confirm, s_rollback, s_finish, s_rebuild, s_unchecked, GuardOptions.DryRun],
            Examples =
            [
                "deploy                               deploy and wait until the cluster is ready",
                "deploy --yes                         deploy without a prompt",
                "deploy --rebuild                     apply security and minor updates",
                "deploy --rollback                    return to the previous deployment",
                "deploy --timeout 30min               allow more time to copy a large database",
            ],
        };

    public static DeployOptions Read(ParseResult parsed, Option<string[]> confirm)
    {
        Usage.RejectConflict(
            parsed.GetValue(s_drop) && parsed.GetValue(s_rollback),
            "--drop cannot be combined with --rollback, which does not change roles or databases."
        );
        Usage.RejectConflict(
            parsed.GetValue(s_rebuild) && parsed.GetValue(s_rollback),
            "--rebuild cannot be combined with --rollback, which restores the previous images."
        );
        Usage.RejectConflict(parsed.GetValue(s_finish) && parsed.GetValue(s_rollback), "--finish cannot be combined with --rollback.");
        if (parsed.GetValue(DeleteData) && !parsed.GetValue(RemoveMembers))
            throw DeployException.BadUsage("--delete-data requires --remove-members.", "Add --remove-members, or omit --delete-data.");
        return new()
        {
            RemoveMembers = parsed.GetValue(RemoveMembers),
            Data = new DataDeletion(parsed.GetValue(DeleteData), parsed.GetValue(confirm) ?? []),
            Drop = parsed.GetValue(s_drop),
            Rollback = parsed.GetValue(s_rollback),
            Finish = parsed.GetValue(s_finish),
            Unchecked = parsed.GetValue(s_unchecked),
        };
    }

    /// <summary>Deploys as part of another command, without a JSON document.</summary>
    /// <returns>The steps that were executed.</returns>
    public static async Task<IReadOnlyList<Step>> RunAsync(CommandContext context, DeployOptions options, CancellationToken cancel)
    {
        using DeploySequence deploy = new(context, options, cancel);
        IReadOnlyList<Step> steps = await deploy.RunAsync(rebuild: false);
        context.Report.Good(deploy.Result.Subject, deploy.Result.Text);
        return steps;
    }
}
