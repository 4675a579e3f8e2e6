using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Rollout;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Images;
using HAPostgres.Runtime.Workflows.Rotation;
using HAPostgres.Runtime.Workflows.Setup;

namespace HAPostgres.Runtime.Workflows.Deploy;

/// <summary>The changes of a deployment and its remaining steps. <c>plan</c> prints it, and <c>deploy</c> executes it.</summary>
/// <param name="Preparation">The remaining steps before the first service changes: setup, images and certificates.</param>
internal sealed record Deployment(
    ClusterState Before,
    DesiredState Desired,
    Plan Plan,
    IReadOnlyList<Step> Preparation,
    RollingUpdate Update,
    RolloutState Rollout
)
{
    /// <summary>What <c>--drop</c> has yet to drop.</summary>
    public ObjectRemoval? Drop { get; init; }

    public IReadOnlyList<Step> Steps => [.. Preparation, .. Update.Plan(Rollout), .. Drop is null ? [] : new[] { Drop.Step }];

    public static async Task<Deployment> ReadAsync(
        CommandContext context,
        DesiredState desired,
        DeployOptions options,
        SetupPlan? setup,
        CancellationToken cancel
    )
    {
        ClusterTopology topology = context.Topology;
        ClusterState before = await new StackReader(context).ReadAsync(cancel);
        before = options.Rollback ? before with { KeepsObjects = true } : await DueCertificates.AddToAsync(context, before, cancel);
        desired = desired.WithHostNames(topology, setup?.Labeled(topology, before.Nodes) ?? before.Nodes);
        Plan plan = Planner.Make(topology, desired, setup is null ? before : before with { SetupCommand = "deploy" });
        List<Step> preparation = [.. setup?.Steps(context) ?? [], .. NewImages.Steps(context, plan, options.Rollback)];
        if (before.Renewals.IsSeen(out IReadOnlyList<Change>? due, out _) && due.Count > 0)
        {
            (Step renewal, IReadOnlyList<SecretFile> replaced) = await DueCertificates.PlanAsync(context, due, cancel);
            preparation.Add(renewal);
            before = before with { Specs = DueServices.WithReplaced(before.Specs, replaced) };
        }
        RollingUpdate update = new(context, desired, options, Explain);
        RolloutState rollout = RolloutState.Of(topology, desired, before);
        // An edit that affects no running service, such as a role that is no longer declared, still changes what is recorded.
        if (!plan.IsEmpty && preparation.Count == 0 && !update.Plan(rollout).Any())
            preparation.Add(new("record", "manifest", "store the manifest in the swarm", Effect.Nothing, update.PrepareAsync));
        return new(before, desired, plan, preparation, update, rollout);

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
        catch (DeployException e) when (images.Count > 0 && ImageCheck.IsMissing(e))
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
}
