using System.CommandLine;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands.Rotation;
using HAPostgres.Runtime.Commands.Setup;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Membership;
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
            Description =
                "Remove members that left the manifest: they leave the cluster, then their services are removed. Their data "
                + "stays on the host.",
        };

    /// <summary>Shared with <c>up</c>.</summary>
    public static Option<bool> DeleteData { get; } =
        new("--delete-data")
        {
            Description = "With --remove-members: also delete the data of the members that leave. Asks to type each member's name.",
        };

    /// <summary>Shared with <c>up</c>.</summary>
    public static Option<string[]> Confirm { get; } =
        new("--confirm")
        {
            Description =
                "The typed name of a member for --delete-data, of a role or database for --drop, or of "
                + "the cluster for --unchecked, without a terminal. Repeatable.",
            HelpName = "name",
            AllowMultipleArgumentsPerToken = false,
        };

    private static readonly Option<bool> s_drop = new("--drop")
    {
        Description =
            "Drop roles and databases that an earlier deployment declared and the manifest has no more, "
            + "with all data in them. Asks to type the name of each.",
    };

    private static readonly Option<bool> s_rollback = new("--rollback")
    {
        Description = "Return to the stack that was deployed before, its settings included, by the same rolling update.",
    };

    private static readonly Option<bool> s_unchecked = new(Blocker.Unchecked)
    {
        Description =
            "Change the cluster although what was deployed last, or what its databases use, cannot be read, so that no rule compares "
            + "it with the manifest. Asks to type the cluster's name.",
    };

    public static CommandDefinition Definition { get; } =
        new(
            "deploy",
            "Show the plan, ask, and apply it one after the other: etcd, settings and members, proxies, poolers. Stops at the first that "
                + "does not come back.",
            static async (context, parsed, cancel) =>
            {
                IReadOnlyList<RolloutStep> steps = await RunAsync(context, Read(parsed), cancel);
                context.Report.Json(new { Cluster = context.Topology.Name, Steps = PlanJson.Steps(steps) });
                return ExitCode.Success;
            }
        )
        {
            Guard = new(true, InMaintenance.RefusedWhenSeen, false, "Patroni does not start the PostgreSQL of a member that was restarted"),
            NeedsStack = true,
            Options = [RemoveMembers, DeleteData, s_drop, Confirm, s_rollback, s_unchecked],
            Examples =
            [
                "deploy                               roll out and wait until the cluster works",
                "deploy --yes                         for a pipeline",
                "deploy --rollback                    return to what ran before",
                "deploy --timeout 30min               for a cluster that has much to copy",
            ],
        };

    public static DeployOptions Read(ParseResult parsed) =>
        parsed.GetValue(s_drop) && parsed.GetValue(s_rollback)
            ? throw new DeployException(
                ExitCode.BadUsage,
                "--rollback changes no roles and databases, and --drop is given.",
                "Give one of the two."
            )
        : parsed.GetValue(DeleteData) && !parsed.GetValue(RemoveMembers)
            ? throw new DeployException(
                ExitCode.BadUsage,
                "--delete-data deletes the data of members that are removed, and --remove-members is not given.",
                "Give both, or neither."
            )
        : new()
        {
            RemoveMembers = parsed.GetValue(RemoveMembers),
            Data = new DataDeletion(parsed.GetValue(DeleteData), parsed.GetValue(Confirm) ?? []),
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
                "left",
                "what is done stays, and services that were created go on starting by themselves; 'deploy' again finishes the rest, "
                    + "'deploy --rollback' goes back"
            );
            throw;
        }
    }

    private static Task CheckAsync(CommandContext context, CancellationToken cancel) =>
        context.Report.StepAsync("check", () => Preconditions.CheckAsync(context, cancel));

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
        PlanBasis before = await context.Report.StepAsync("plan", () => reader.ReadAsync(cancel));
        before = options.Rollback ? before with { KeepsObjects = true } : await DueCertificates.AddToAsync(context, before, cancel);
        desired = desired.WithHostNames(context.Topology, before.State.Nodes);
        Plan plan = Planner.Make(context.Topology, desired, before);
        PlanText.Write(context.Report, plan);
        Refuse(plan, options);
        if (plan.Blockers.Any(static b => b.Flag == Blocker.Unchecked))
            context.Report.ConfirmTyped(
                "Not all that is deployed was compared with the manifest: members, data directories, versions and extensions may be lost.",
                context.Topology.Name,
                options.Data.Typed.FirstOrDefault(t => t.Trim() == context.Topology.Name)
            );
        if (leadership is Leadership.Led && before.State is { IsAsked: true, UnseenForOrder: { Count: > 0 } unseen })
            throw new DeployException(
                ExitCode.Failed,
                $"Nothing was changed, because not all of the running cluster could be read: {string.Join("; ", unseen)}.",
                "Run deploy again when the cause is gone; 'status' and 'doctor' show more."
            );
        MemberRemoval removal = new(context, options.Data);
        if (options.RemoveMembers)
            await removal.ConfirmAsync(cancel);
        ObjectRemoval? dropped = options.Drop ? await ObjectRemoval.ConfirmAsync(context, options.Data.Typed, cancel) : null;
        if (!plan.IsEmpty && before.Services.Count > 0)
            context.Report.Confirm(
                options.Rollback ? "Go back to that stack, one after the other?" : "Apply it, one after the other?",
                context.Options.Yes
            );
        if (NewImages.IsNeeded(plan))
            await context.Report.StepAsync("images", () => NewImages.BringAsync(context, cancel));
        // What a rollback returns to has run.
        if (NewImages.IsNeeded(plan) && !options.Rollback)
            await context.Report.StepAsync("check images", () => NewImages.CheckAsync(context, plan, cancel));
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
            await context.Report.StepAsync("wait", () => readiness.WaitAsync(cancel));
            await update.FinishAsync(before, cancel);
        }
        catch (ServiceFailure failure)
        {
            if (failure.Service is { } service)
                await ShowLogAsync(context, watch, service, cancel);
            throw failure.ToDeployException(
                before.Services.Count > 0
                    ? " What comes after it was left as it was, and 'deploy --rollback' returns to what ran before."
                    : ""
            );
        }
        if (dropped is not null)
            await context.Report.StepAsync("drop", () => dropped.RunAsync(cancel));
        await records.CompleteAsync(record, cancel);
        await applier.RemoveUnusedAsync(Planner.Unused(context.Topology, desired, await reader.ReadSwarmAsync(cancel)), cancel);
        await EarlierSecrets.RemoveAsync(context, cancel);
        if (update.Next is { Kind: RolloutStepKind.Renew } renewal)
        {
            update.Begin(renewal);
            await DueCertificates.RenewAsync(context, renewal, update.Taken.Count, cancel);
        }
        await WarnOfCertificatesAsync(context, cancel);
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
            context.Report.Warn("certificates", $"whether one ends soon is not known: {unseen}");
    }

    private static async Task<DesiredState> PreviousAsync(CommandContext context, DeploymentHistory records, CancellationToken cancel)
    {
        IReadOnlyList<DeploymentRecord> all = await records.ListAsync(cancel);
        DesiredState previous =
            RollbackTarget.Of(all)
            ?? throw new DeployException(
                ExitCode.Failed,
                "There is no earlier stack to go back to: there was none, or services have come or gone since, such as members or metrics.",
                "Build the earlier manifest and run 'deploy'."
            );
        // Members come and go by a protocol of their own, and the way back needs the earlier manifest.
        HashSet<string> now = [.. all[^1].State.Services.Select(static s => s.Name!)];
        if (previous.Services.Select(static s => s.Name!).FirstOrDefault(s => !now.Contains(s)) is { } gone)
            throw new DeployException(
                ExitCode.Failed,
                $"{context.Topology.Name} had {gone} then, which has left since: members do not come back by a rollback.",
                "Build the earlier manifest and run 'deploy'."
            );
        if (now.FirstOrDefault(s => previous.Services.All(p => p.Name != s)) is { } added)
            throw new DeployException(
                ExitCode.Failed,
                $"{context.Topology.Name} had no {added} then: members do not leave by a rollback.",
                "Build the earlier manifest and run 'deploy --remove-members'."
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
        Leadership leadership = await context.Report.StepAsync("leader", () => Leadership.WaitAsync(context, cancel));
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
            context.Report.Bad(service, "none of its tasks has a container, so there is no log");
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
            context.Report.Bad(service, $"the log of its {which} could not be read: {reason}");
            return;
        }
        context.Report.Bad(service, lines.Count == 0 ? $"its {which} wrote no log" : $"the last {lines.Count} log lines of its {which}:");
        foreach (string line in lines)
            context.Report.Line("log", line);
    }
}
