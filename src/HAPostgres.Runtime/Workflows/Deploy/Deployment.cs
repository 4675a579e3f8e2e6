using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Rollout;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Images;
using HAPostgres.Runtime.Workflows.Rotation;
using HAPostgres.Runtime.Workflows.Setup;
using HAPostgres.Runtime.Workflows.Upgrade;

namespace HAPostgres.Runtime.Workflows.Deploy;

/// <summary>The changes of a deployment and its remaining steps. <c>plan</c> prints it, and <c>deploy</c> executes it.</summary>
/// <param name="Preparation">The remaining steps before the first service changes: setup, images, certificates and the record.</param>
internal sealed record Deployment(
    ClusterState Before,
    Plan Plan,
    IReadOnlyList<Step> Preparation,
    RollingUpdate Update,
    RolloutState Rollout
)
{
    /// <summary>What <c>--drop</c> has yet to drop.</summary>
    public ObjectRemoval? Drop { get; init; }

    /// <summary>The last step; null if the deployment has nothing to do.</summary>
    public Step? Completion { get; init; }

    public IReadOnlyList<Step> Steps => [.. Preparation, .. Update.Plan(Rollout), .. new[] { Drop?.Step, Completion }.OfType<Step>()];

    public static async Task<Deployment> ReadAsync(
        CommandContext context,
        DesiredState desired,
        DeployOptions options,
        SetupPlan? setup,
        CancellationToken cancel
    )
    {
        ClusterTopology topology = context.Topology;
        ClusterState before = await new StateReader(context).ForPlanAsync(cancel);
        before = options.Finish ? await AfterFinishAsync(context, before, cancel) : before;
        before = options.Rollback
            ? before with
            {
                KeepsObjects = true,
                IsRollback = true,
            }
            : await DueCertificates.AddToAsync(context, before with { KeepsObjects = options.PrecedesRestore }, cancel);
        IReadOnlyList<SwarmNode> nodes = setup?.Labeled(topology, before.Nodes) ?? before.Nodes;
        desired = desired.WithHostNames(topology, nodes);
        desired = desired with { Bootstraps = !before.HasRun && before.Members.Known?.ServingLeader is null };
        Notifications notifications = new(context);
        if (!options.Rollback && !topology.IsDevelopment)
            notifications.AddTo(desired, before);
        DesiredState applied = options.PrecedesRestore && desired.Bootstraps ? desired.WithoutApplications(topology) : desired;
        Plan plan = Planner.Make(topology, applied, setup is null ? before : before with { SetupCommand = "deploy" });
        var shortages = await NodeReservations.ShortagesAsync(context, before, desired.Services, nodes, cancel);
        plan = plan with
        {
            Notes = [.. plan.Notes, .. notifications.Notes],
            Blockers = [.. plan.Blockers, .. shortages.Select(static s => new Blocker(s, null))],
        };
        List<Step> preparation =
        [
            .. setup?.Steps(context) ?? [],
            .. NewImages.Steps(context, plan, options.Rollback),
            .. notifications.Steps,
        ];
        if (before.Renewals.IsSeen(out IReadOnlyList<Change>? due, out _) && due.Count > 0)
        {
            (Step renewal, IReadOnlyList<SecretFile> replaced) = await DueCertificates.PlanAsync(context, due, cancel);
            preparation.Add(renewal);
            before = before with { Specs = DueServices.WithReplaced(before.Specs, replaced) };
        }
        RollingUpdate update = new(context, applied, options, Explain);
        RolloutState rollout = RolloutState.Of(topology, applied, before);
        Deployment deployment = new(before, plan, preparation, update, rollout);
        if (plan.IsEmpty && deployment.Steps.Count == 0 && before.Deployed?.SameAs(desired) == true && await IsCleanAsync(context, cancel))
            return deployment;
        DeploymentHistory history = new(context);
        DeploymentRecord? record = null;
        return deployment with
        {
            Preparation = [.. preparation, new("record", "manifest", "store the configuration in the swarm", Effect.Nothing, BeginAsync)],
            Completion = new("complete", "deployment", "complete the deployment and clean up", Effect.Nothing, CompleteAsync),
        };

        async Task BeginAsync(CancellationToken token)
        {
            await new Revocations(context).AddAsync(before.DeployedTopologies, token);
            record = await history.BeginAsync(desired, options.Rollback, token);
            await update.PrepareAsync(token);
        }

        async Task CompleteAsync(CancellationToken token)
        {
            IReadOnlyList<DeploymentRecord> earlier = await history.ListAsync(token);
            if (!before.KeepsObjects)
                await new Revocations(context).CompleteAsync(token);
            await history.CompleteAsync(record!, token);
            await update.RemoveUnusedAsync(token);
            await EarlierSecrets.RemoveAsync(context, token);
            await notifications.RemoveUnusedAsync(token);
            await new OldImages(context).RemoveAsync(earlier, token);
        }

        DeployException Explain(ServiceFailure failure) =>
            failure.ToDeployException(
                before.Specs.Count > 0
                    ? " The remaining steps were not applied. Run 'deploy --rollback' to return to the previous deployment."
                    : ""
            );
    }

    /// <summary>Unlike a dry run, this lists the obstacles instead of failing, and adds notes on the images.</summary>
    public static async Task<(Plan Plan, IReadOnlyList<Step> Steps)> PreviewAsync(CommandContext context, CancellationToken cancel)
    {
        (SetupPlan? setup, Blocker[] blockers) = (null, []);
        IReadOnlyList<Step> images = [];
        string[] unseen = [];
        try
        {
            images = await ImageSupply.PlanAsync(context, hosts: null, cancel);
            setup = await EditSetup.PlanAsync(context, cancel);
        }
        catch (DeployException e) when (images.Count > 0 && e.MissingImages.Count > 0)
        {
            unseen = ["the setup of new hosts: they can be inspected only after they have received the images"];
        }
        catch (DeployException e)
        {
            blockers = [new($"{e.Message} {e.Remedy}", null)];
        }
        Task<Deployment> reading = ReadAsync(context, DesiredState.Of(context.Topology, context.Swarm.SwarmId), new(), setup, cancel);
        var notes = SecurityUpdates.NotesAsync(context, cancel);
        await Task.WhenAll(reading, notes);
        Plan plan = (await reading).Plan;
        plan = plan with
        {
            Notes = [.. plan.Notes, .. await notes],
            Blockers = [.. plan.Blockers, .. blockers],
            Unseen = [.. plan.Unseen, .. unseen],
        };
        return (images.Count > 0 ? plan : await NewImages.DescribeAsync(context, plan, cancel), [.. images, .. (await reading).Steps]);
    }

    private static async Task<bool> IsCleanAsync(CommandContext context, CancellationToken cancel) =>
        await UnfinishedOperation.FindAsync(context, OperationKind.Deploy, cancel) is null
        && (await EarlierSecrets.ListAsync(context, cancel)).All(static s => s.User is not null);

    /// <summary>Predicts the state after <c>--finish</c> has ended an upgrade or an import.</summary>
    private static async Task<ClusterState> AfterFinishAsync(CommandContext context, ClusterState now, CancellationToken cancel)
    {
        if (await UnfinishedOperation.FindAsync(context, OperationKind.Upgrade, cancel) is { } unfinished)
        {
            var upgrade = UpgradeRecord.Of(unfinished);
            var target = DesiredState.FromRecord(upgrade.Target);
            var kept = target.Services.Single(s => s.Name == $"{context.Topology.Name}_{upgrade.Kept}");
            return now with
            {
                Specs = [.. now.Specs.Where(s => s.Name != kept.Name), kept],
                LastRecord = new(upgrade.Previous + 1, target, Done: true, Rollback: false),
                DeployedTopologies = [DeployedTopologies.Of(target, context.Topology, await context.Swarm.ConfigsAsync(cancel))],
            };
        }
        bool defers =
            now.Objects.IsSeen(out var objects, out _)
            && await UnfinishedOperation.FindAsync(context, OperationKind.Import, cancel) is not null;
        return defers ? now with { Objects = Observation.Seen(objects! with { Deferred = null }) } : now;
    }
}
