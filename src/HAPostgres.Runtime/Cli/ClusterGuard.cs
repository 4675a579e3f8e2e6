using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Proxies;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Deploy;
using HAPostgres.Runtime.Workflows.Import;
using HAPostgres.Runtime.Workflows.Leaders;

namespace HAPostgres.Runtime.Cli;

/// <summary>
/// The checks before a command changes anything: the cluster's lock, leftovers of a killed command, an unfinished operation,
/// outdated images, maintenance mode, and service updates in progress. The command's token is canceled if the lock is lost.
/// </summary>
internal static class ClusterGuard
{
    private static readonly ScaledLimit s_updatePatience = ScaledLimit.Docker(TimeSpan.FromSeconds(30));

    /// <summary>The time for a running command to notice that its lock was broken, and to remove its own jobs.</summary>
    private static readonly ScaledLimit s_abortPatience = ScaledLimit.Docker(TimeSpan.FromSeconds(10));

    /// <param name="work">The command, which gets the token that ends with the lock.</param>
    public static Task<T> RunAsync<T>(
        CommandContext context,
        GuardRequest request,
        Func<CancellationToken, Task<T>> work,
        CancellationToken cancel
    ) =>
        request.Guard.AwaitsManager
            ? context.Swarm.Retries.DuringAsync(
                () => CheckAndRunAsync(context, request, work, cancel),
                text => context.Report.Warn("manager", text),
                cancel
            )
            : CheckAndRunAsync(context, request, work, cancel);

    private static async Task<T> CheckAndRunAsync<T>(
        CommandContext context,
        GuardRequest request,
        Func<CancellationToken, Task<T>> work,
        CancellationToken cancel
    )
    {
        if (context.Options.DryRun && request.Guard.Operation is null)
            throw DeployException.BadUsage(
                $"This form of '{request.Command}' has no steps to list. Nothing was changed.",
                "Omit --dry-run."
            );
        if (!request.Guard.Locks || context.Options.DryRun)
        {
            if (request.Guard.Locks)
                await CheckAsync(context, request, cancel);
            else
            {
                if (request.Guard.WhileUnfinished != WhileUnfinished.Allowed)
                    await CheckUnfinishedAsync(context, request, cancel);
                await CheckImagesAsync(context, request, cancel);
            }
            return await work(cancel);
        }
        await using ClusterLock held = await ClusterLock.TakeAsync(context, request.Command, request.BreakLock, cancel);
        try
        {
            await PrepareAsync(context, request, held.PreviousOwner, held.Held);
            return await work(held.Held);
        }
        catch (OperationCanceledException) when (held.Lost)
        {
            throw DeployException.Failed(
                $"'{request.Command}' was interrupted because another command took the lock of {context.Topology.Name}.",
                "Wait for the other command to finish, then check 'plan' and 'status'."
            );
        }
    }

    private static async Task CheckImagesAsync(CommandContext context, GuardRequest request, CancellationToken cancel)
    {
        // Without the revisions, an operation could undo a security update. The jobs of other commands use the running images.
        var revisions = await Observation.OfAsync(() => new DeploymentHistory(context).RevisionsAsync(cancel), cancel);
        if (revisions.IsSeen(out _, out string? reason) || request.Guard.Operation is not null)
            context.UseRevisions(revisions.Need("The names of the deployed images", "Nothing was changed. Run the command again."));
        else
            context.Report.Warn("images", $"could not read the names of the deployed images: {reason}");
        if (request.Guard.Needs is { } image)
            await image.RequireAsync(context, cancel);
    }

    private static async Task PrepareAsync(CommandContext context, GuardRequest request, string? previousOwner, CancellationToken cancel)
    {
        await AwaitSwitchoverAsync(context, cancel);
        if (request.BreakLock && previousOwner is not null)
            await Wait.UntilAsync(
                context.Clock,
                context.Scale.Of(s_abortPatience),
                async () => await context.Jobs.LeftoversAsync(previousOwner, cancel) is [],
                cancel
            );
        int left = await context.Jobs.RemoveLeftoversAsync(previousOwner, cancel);
        if (left > 0)
            await Cleanup.TryAsync(context.Report, "the credentials of an import may remain in the swarm", () =>
                new ImportService(context).RemoveUnusedCredentialsAsync(cancel)
            );
        bool online = await CheckAsync(context, request, cancel);
        // A killed switchover may have left poolers paused. Commands that maintenance mode rejects need a working cluster.
        bool resumes = (left > 0 || previousOwner is not null) && online && request.Guard.Maintenance != InMaintenance.Allowed;
        if (resumes && await Poolers.ResumeAsync(context, cancel) is > 0 and var resumed)
            context.Report.Warn("poolers", $"resumed {Plural.Of(resumed, "pooler")} that an interrupted command had left paused");
    }

    /// <returns>Whether the cluster is deployed, and no unfinished operation has stopped its members.</returns>
    private static async Task<bool> CheckAsync(CommandContext context, GuardRequest request, CancellationToken cancel)
    {
        bool offline = await CheckUnfinishedAsync(context, request, cancel);
        IReadOnlyList<SwarmService> services = await context.Swarm.ServicesAsync(context.Topology.Name, cancel);
        if (!request.Guard.WorksStopped && services.Any(StoppedService.Is))
            throw DeployException.Failed(
                $"{context.Topology.Name} is stopped, and '{request.Command}' requires a running cluster. Nothing was changed.",
                $"Run 'start', then '{request.Command}' again."
            );
        await CheckImagesAsync(context, request, cancel);
        // Members that an operation has stopped cannot report maintenance mode.
        if (request.Guard.Maintenance != InMaintenance.Allowed && !offline)
            Refuse(context, request, await MaintenanceMode.LookAsync(context, request, services, cancel));
        // The service updates of an unfinished operation must not keep it from resuming.
        if (request.Guard.RefusedInRollout && !(offline && request.Guard.Operation is not null))
            await RefuseInRolloutAsync(context, request, cancel);
        return services.Count > 0 && !offline;
    }

    /// <returns>Whether an unfinished operation may have stopped the members.</returns>
    /// <exception cref="DeployException">An operation is or may be unfinished, and the command conflicts with it.</exception>
    private static async Task<bool> CheckUnfinishedAsync(CommandContext context, GuardRequest request, CancellationToken cancel)
    {
        if (request.Guard.WhileUnfinished == WhileUnfinished.Allowed)
            return !(await UnfinishedOperation.LookAsync(context, cancel)).IsSeen(out IReadOnlyList<UnfinishedOperation>? seen, out _)
                || seen.Any(Conflicts.IsOffline);
        IReadOnlyList<UnfinishedOperation> all = await UnfinishedOperation.ReadAsync(context, cancel);
        foreach (UnfinishedOperation unfinished in all.Reverse())
        {
            bool allowed = request.Guard.WhileUnfinished switch
            {
                _ when request.Guard.Operation is { } next => Conflicts.Allows(unfinished.Kind, next),
                WhileUnfinished.Refused => false,
                _ when !Conflicts.IsOffline(unfinished) => true,
                WhileUnfinished.IfHostIsDown => await IsHostDownAsync(context, cancel),
                // An upgrade relies on maintenance mode to keep the old version stopped.
                WhileUnfinished.IfInMaintenance when unfinished.Kind == OperationKind.Upgrade => false,
                WhileUnfinished.IfInMaintenance => (await context.Observer.LookAsync(cancel)).IsSeen(out ClusterView? view, out _)
                    && view.Paused,
                _ => false,
            };
            if (!allowed)
                throw unfinished.Rejection(request.Command);
        }
        return all.Any(Conflicts.IsOffline);
    }

    private static async Task<bool> IsHostDownAsync(CommandContext context, CancellationToken cancel)
    {
        IReadOnlyList<SwarmNode> nodes = await context.Swarm.NodesAsync(cancel);
        string label = $"{context.Topology.LabelPrefix}patroni";
        return context.Topology.Patroni.Members.Any(m => !nodes.Any(n => n.Ready && n.Label(label) == m.Host));
    }

    // Whoever started it does not hold the lock any more: it ends by itself, and resumes the poolers that it paused.
    private static async Task AwaitSwitchoverAsync(CommandContext context, CancellationToken cancel)
    {
        string? job = await context.Jobs.RunningAsync(Switchover.Purpose, cancel);
        if (job is null)
            return;
        context.Report.Line("switchover", $"waiting for job {job}, which another command started");
        TimeSpan limit = context.Options.Timeout;
        if (
            !await Wait.UntilAsync(
                context.Clock,
                limit,
                async () => (job = await context.Jobs.RunningAsync(Switchover.Purpose, cancel)) is null,
                cancel
            )
        )
            throw new DeployException(
                ExitCode.TimedOut,
                $"A switchover (job {job}) is still in progress after {limit.TotalSeconds:0} s. Nothing was changed.",
                "Wait for the job to finish, then rerun the command. The job resumes the poolers automatically."
            );
    }

    internal static void Refuse(CommandContext context, GuardRequest request, Observation<bool> maintenance)
    {
        string cluster = context.Topology.Name;
        bool seen = maintenance.IsSeen(out bool paused, out string? reason);
        if (seen && !paused)
            return;
        if (seen)
            throw DeployException.Failed(
                $"'{request.Command}' cannot run while {cluster} is in maintenance mode: {request.Guard.Why}. Nothing was changed.",
                $"When the maintenance is complete, run 'resume', then '{request.Command}' again."
            );
        if (request.MaintenanceUnseen)
            context.Report.Warn(
                "maintenance",
                $"the maintenance mode of {cluster} could not be read ({reason}); continuing because of --maintenance-unseen"
            );
        else
            throw DeployException.PreconditionMissing(
                $"'{request.Command}' cannot run because the maintenance mode of {cluster} could not be read: {reason}. Nothing was "
                    + "changed.",
                request.Guard.Maintenance == InMaintenance.RefusedWhenSeen
                    ? "Run 'status' and 'doctor' to find the cause. To repair a cluster in which no member responds, rerun the "
                        + "command with --maintenance-unseen."
                    : "Run 'status' and 'doctor' to find the cause."
            );
    }

    private static async Task RefuseInRolloutAsync(CommandContext context, GuardRequest request, CancellationToken cancel)
    {
        IReadOnlyList<string> updating = [];
        bool told = false;
        bool quiet = await Wait.UntilAsync(
            context.Clock,
            context.Scale.Of(s_updatePatience),
            async () =>
            {
                updating = Updating(
                    context.Topology,
                    await context.Swarm.ServicesAsync(context.Topology.Name, cancel),
                    await context.Swarm.StackTasksAsync(context.Topology.Name, cancel)
                );
                if (updating.Count > 0 && !told)
                    context.Report.Line("update", $"waiting for Swarm to finish updating {string.Join(", ", updating)}");
                told = true;
                return updating.Count == 0;
            },
            cancel
        );
        if (!quiet)
            throw DeployException.Failed(
                $"A rolling update is in progress: Swarm is updating {string.Join(", ", updating)}. '{request.Command}' could take "
                    + "another member offline. Nothing was changed.",
                "Wait for the update to finish ('status' shows the tasks). If it was interrupted, run 'deploy' to complete it."
            );
    }

    /// <summary>The members whose new task is not healthy yet. Swarm reports an update until update_config.monitor has passed.</summary>
    internal static IReadOnlyList<string> Updating(
        ClusterTopology topology,
        IEnumerable<SwarmService> services,
        IReadOnlyList<TaskResponse> tasks
    ) =>
        [
            .. MemberServices
                .Of(topology, services)
                .Where(static m => m.Service.UpdateStatus?.State is "updating" or "rollback_started")
                .Where(m =>
                    !tasks.Any(t =>
                        t is { Status.State: TaskState.Running, DesiredState: TaskState.Running }
                        && t.ServiceID == m.Service.ID
                        && ServiceUpdateWait.IsAsWanted(t, m.Service)
                    )
                )
                .Select(static m => m.Name),
        ];
}
