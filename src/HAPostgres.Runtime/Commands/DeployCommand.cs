using System.CommandLine;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands.Rotation;
using HAPostgres.Runtime.Commands.Setup;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Membership;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Rollout;
using HAPostgres.Runtime.Swarm;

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
            "Confirm without a prompt: the member name for --delete-data, the role or database name for --drop, or the cluster "
            + "name for --unchecked. Repeatable.",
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
        Description = "Roll back to the previous deployment, including its settings, with a rolling update.",
    };

    private static readonly Option<bool> s_unchecked = new(Blocker.Unchecked)
    {
        Description =
            "Deploy even if the previous deployment or the features that its databases use cannot be read. This skips the safety "
            + "checks that compare them with the manifest. Prompts for the cluster name.",
    };

    public static CommandDefinition Definition { get; } =
        new(
            "deploy",
            "Show the plan and, after confirmation, apply it as a rolling update: etcd, settings and members, proxies, then "
                + "poolers. Stops if a service does not become healthy.",
            static async (context, parsed, cancel) =>
            {
                IReadOnlyList<RolloutStep> steps = await RunAsync(context, Read(parsed, s_confirm), cancel);
                context.Report.Json(new { Cluster = context.Topology.Name, Steps = PlanJson.Steps(steps) });
                return ExitCode.Success;
            }
        )
        {
            Guard = new(true, InMaintenance.RefusedWhenSeen, false, "Patroni would not start PostgreSQL on a restarted member"),
            NeedsStack = true,
            Options = [RemoveMembers, DeleteData, s_drop, s_confirm, s_rollback, s_unchecked],
            Examples =
            [
                "deploy                               deploy and wait until the cluster is ready",
                "deploy --yes                         deploy without a prompt",
                "deploy --rollback                    return to the previous deployment",
                "deploy --timeout 30min               allow more time to copy a large database",
            ],
        };

    public static DeployOptions Read(ParseResult parsed, Option<string[]> confirm) =>
        parsed.GetValue(s_drop) && parsed.GetValue(s_rollback)
            ? throw new DeployException(
                ExitCode.BadUsage,
                "--drop cannot be combined with --rollback, which does not change roles or databases.",
                "Specify only one of these options."
            )
        : parsed.GetValue(DeleteData) && !parsed.GetValue(RemoveMembers)
            ? throw new DeployException(
                ExitCode.BadUsage,
                "--delete-data requires --remove-members.",
                "Add --remove-members, or omit --delete-data."
            )
        : new()
        {
            RemoveMembers = parsed.GetValue(RemoveMembers),
            Data = new DataDeletion(parsed.GetValue(DeleteData), parsed.GetValue(confirm) ?? []),
            Drop = parsed.GetValue(s_drop),
            Rollback = parsed.GetValue(s_rollback),
            Unchecked = parsed.GetValue(s_unchecked),
        };

    private const int LogLines = 20;

    /// <returns>The steps that were taken.</returns>
    public static async Task<IReadOnlyList<RolloutStep>> RunAsync(CommandContext context, DeployOptions options, CancellationToken cancel)
    {
        // Without what it logs in with it could see nothing, and begins with nothing.
        _ = context.Observer;
        // A rollback is checked against what it returns to.
        if (!options.Rollback)
            await CheckAsync(context, cancel);
        try
        {
            if (options.Rollback)
            {
                DesiredState previous = await PreviousAsync(context, new DeploymentHistory(context), cancel);
                // With the topology of that deployment: its ports, timings, members and rules, not those that the program was compiled
                // with.
                IList<SwarmConfig> configs = await context.Swarm.Api.Configs.ListConfigsAsync(cancel);
                using CommandContext back = context.With(DeployedTopologies.Of(previous, context.Topology, configs));
                await CheckAsync(back, cancel);
                return await DeployAsync(back, previous, options, cancel);
            }
            return await DeployAsync(context, DesiredState.Of(context.Topology, context.Swarm.SwarmId), options, cancel);
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            context.Report.Warn(
                "interrupted",
                "completed steps are kept, and Swarm continues to start the services that were created. Run 'deploy' to finish or "
                    + "'deploy --rollback' to revert."
            );
            throw;
        }
    }

    private static Task CheckAsync(CommandContext context, CancellationToken cancel) =>
        context.Report.StepAsync("check", "Checking prerequisites", () => Preconditions.CheckAsync(context, cancel));

    private static async Task<IReadOnlyList<RolloutStep>> DeployAsync(
        CommandContext context,
        DesiredState desired,
        DeployOptions options,
        CancellationToken cancel
    )
    {
        DeploymentHistory records = new(context);
        PlanBasisReader reader = new(context);
        Leadership? leadership = await LeadershipAsync(context, cancel);
        PlanBasis before = await context.Report.StepAsync(
            "plan",
            "Comparing the cluster with the desired state",
            () => reader.ReadAsync(cancel)
        );
        before = options.Rollback ? before with { KeepsObjects = true } : await DueCertificates.AddToAsync(context, before, cancel);
        desired = desired.WithHostNames(context.Topology, before.State.Nodes);
        Plan plan = Planner.Make(context.Topology, desired, before);
        PlanText.Write(context.Report, plan);
        Refuse(plan, options);
        if (plan.Blockers.Any(static b => b.Flag == Blocker.Unchecked))
            context.Report.ConfirmTyped(
                "The deployed cluster could not be fully compared with the manifest. Unchecked changes to members, data "
                    + "directories, versions or extensions can cause data loss.",
                context.Topology.Name,
                options.Data.Typed.FirstOrDefault(t => t.Trim() == context.Topology.Name)
            );
        if (leadership is Leadership.Led && before.State is { IsAsked: true, UnseenForOrder: { Count: > 0 } unseen })
            throw new DeployException(
                ExitCode.Failed,
                $"Part of the cluster state could not be read: {string.Join("; ", unseen)}. Nothing was changed.",
                "Run 'status' and 'doctor' to find the cause. Then run 'deploy' again."
            );
        MemberRemoval removal = new(context, options.Data);
        if (options.RemoveMembers)
            await removal.ConfirmAsync(cancel);
        ObjectRemoval? dropped = options.Drop ? await ObjectRemoval.ConfirmAsync(context, options.Data.Typed, cancel) : null;
        if (!plan.IsEmpty && before.Services.Count > 0)
            context.Report.Confirm(
                options.Rollback ? "Roll back to the previous deployment?" : "Apply these changes?",
                context.Options.Yes
            );
        if (NewImages.IsNeeded(plan))
            await context.Report.StepAsync("images", "Pulling missing images", () => NewImages.BringAsync(context, cancel));
        // What a rollback returns to has run.
        if (NewImages.IsNeeded(plan) && !options.Rollback)
            await context.Report.StepAsync("check images", "Checking images", () => NewImages.CheckAsync(context, plan, cancel));
        await MonitoringPasswords.CreateMissingAsync(context, cancel);
        DeploymentRecord record = await records.BeginAsync(desired, options.Rollback, cancel);
        TaskWatch watch = await TaskWatch.BeginAsync(context, desired, cancel);
        ReadinessWatch readiness = new(context, desired, watch);
        StackApplier applier = new(context);
        RollingUpdate update = new(context, desired, applier, readiness, removal, options);
        try
        {
            if (!plan.IsEmpty)
                await context.Report.StepAsync("apply", () => update.RunAsync(before, cancel));
            await context.Report.StepAsync("wait", "Waiting for the cluster to be ready", () => readiness.WaitAsync(cancel));
            await update.FinishAsync(before, cancel);
        }
        catch (ServiceFailure failure)
        {
            if (failure.Service is { } service)
                await ShowLogAsync(context, watch, service, cancel);
            throw failure.ToDeployException(
                before.Services.Count > 0
                    ? " The remaining steps were not applied. Run 'deploy --rollback' to return to the previous deployment."
                    : ""
            );
        }
        if (dropped is not null)
            await context.Report.StepAsync("drop", "Dropping roles and databases", () => dropped.RunAsync(cancel));
        await records.CompleteAsync(record, cancel);
        await applier.RemoveUnusedAsync(Planner.Unused(context.Topology, desired, await reader.ReadSwarmAsync(cancel)), cancel);
        await EarlierSecrets.RemoveAsync(context, cancel);
        if (update.Next is { Kind: RolloutStepKind.Renew } renewal)
        {
            update.Begin(renewal);
            await DueCertificates.RenewAsync(context, renewal, update.Taken.Count, cancel);
        }
        await WarnOfCertificatesAsync(context, cancel);
        context.Report.Good(
            options.Rollback ? "rolled back" : "deployed",
            $"{context.Topology.Name} is ready ({(plan.IsEmpty ? "no changes" : Plural.Of(plan.Changes.Count, "change"))})"
        );
        return update.Taken;
    }

    private static async Task WarnOfCertificatesAsync(CommandContext context, CancellationToken cancel)
    {
        if (
            (await Observation.OfAsync(() => CertificateProbe.ReadAsync(context, cancel), cancel)).IsSeen(
                out IReadOnlyList<ClusterCertificate>? certificates,
                out string? unseen
            )
        )
            CertificateProbe.Warn(context.Report, context.Topology, certificates);
        else
            context.Report.Warn("certificates", $"could not check certificate expiration: {unseen}");
    }

    private static async Task<DesiredState> PreviousAsync(CommandContext context, DeploymentHistory records, CancellationToken cancel)
    {
        IReadOnlyList<DeploymentRecord> all = await records.ListAsync(cancel);
        DesiredState previous =
            RollbackTarget.Of(all)
            ?? throw new DeployException(
                ExitCode.Failed,
                "There is no previous deployment to roll back to. Either this is the first deployment, or services such as members "
                    + "or exporters have been added or removed.",
                "Build the previous manifest and run 'deploy'."
            );
        // Members come and go by a protocol of their own, and the way back needs the earlier manifest.
        HashSet<string> now = [.. all[^1].State.Services.Select(static s => s.Name!)];
        if (previous.Services.Select(static s => s.Name!).FirstOrDefault(s => !now.Contains(s)) is { } gone)
            throw new DeployException(
                ExitCode.Failed,
                $"{gone} was removed from {context.Topology.Name} after the previous deployment, and a rollback cannot add members.",
                "Build the previous manifest and run 'deploy'."
            );
        if (now.FirstOrDefault(s => previous.Services.All(p => p.Name != s)) is { } added)
            throw new DeployException(
                ExitCode.Failed,
                $"{added} was added to {context.Topology.Name} after the previous deployment, and a rollback cannot remove members.",
                "Build the previous manifest and run 'deploy --remove-members'."
            );
        return previous;
    }

    /// <summary>Members that nobody sees may serve: what could take them down together does not even begin.</summary>
    /// <returns>Null where no member was deployed yet.</returns>
    private static async Task<Leadership?> LeadershipAsync(CommandContext context, CancellationToken cancel)
    {
        if (
            (await context.Swarm.ServicesAsync(context.Topology.Name, cancel)).All(s =>
                ServiceKinds.Of(context.Topology, s.Spec!.Name!) != ServiceKind.Patroni
            )
        )
            return null;
        Leadership leadership = await context.Report.StepAsync("leader", "Finding the leader", () => Leadership.WaitAsync(context, cancel));
        return leadership is Leadership.NotSeen notSeen
            ? throw await Leadership.NotSeenAsync(context, notSeen, "Nothing was changed", cancel)
            : leadership;
    }

    private static void Refuse(Plan plan, DeployOptions options)
    {
        List<Blocker> blockers = [.. plan.Blockers.Where(b => !options.Permits(b))];
        if (blockers.Count > 0)
            throw new DeployException(
                ExitCode.Failed,
                string.Join(Environment.NewLine, blockers.Select(static b => b.Text)),
                "Nothing was changed."
            );
    }

    // Of the task that failed: its service's log begins with tasks of earlier deployments.
    private static async Task ShowLogAsync(CommandContext context, TaskWatch watch, string service, CancellationToken cancel)
    {
        if (
            !(await Observation.OfAsync(() => watch.SuspectAsync(service, cancel), cancel)).IsSeen(
                out TaskResponse? suspect,
                out string? unseen
            )
        )
        {
            context.Report.Bad(service, $"its tasks could not be read: {unseen}");
            return;
        }
        if (suspect is not { ID: { } task })
        {
            context.Report.Bad(service, "no log is available because no task has a container");
            return;
        }
        string which = $"task {task} ({TaskFailure.Describe(suspect)})";
        if (
            !(await TaskLog.LastLinesAsync(context.Swarm, service, task, LogLines, cancel)).IsSeen(
                out IReadOnlyList<string>? lines,
                out string? reason
            )
        )
        {
            context.Report.Bad(service, $"the log of {which} could not be read: {reason}");
            return;
        }
        context.Report.Bad(
            service,
            lines.Count == 0 ? $"{which} wrote no log" : $"the last {Plural.Of(lines.Count, "log line")} of {which}:"
        );
        foreach (string line in lines)
            context.Report.Line("log", line);
    }
}
