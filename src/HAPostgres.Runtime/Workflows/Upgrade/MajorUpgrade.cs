using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Rollout;
using HAPostgres.Runtime.Workflows.Images;

namespace HAPostgres.Runtime.Workflows.Upgrade;

/// <summary>The part of <c>plan</c> and <c>deploy</c> that applies if the major version rises or an upgrade is unfinished.</summary>
internal static class MajorUpgrade
{
    public static async Task<bool> AppliesAsync(CommandContext context, DeployOptions options, CancellationToken cancel) =>
        options.Finish
        || await UnfinishedOperation.FindAsync(context, OperationKind.Upgrade, cancel) is not null
        || (!options.Rollback && await UpgradeChecks.IsWantedAsync(context, cancel));

    public static async Task<(Plan Plan, IReadOnlyList<Step> Steps)> PreviewAsync(CommandContext context, CancellationToken cancel)
    {
        if (await UnfinishedOperation.FindAsync(context, OperationKind.Upgrade, cancel) is { } unfinished)
        {
            var record = UpgradeRecord.Of(unfinished);
            Change version = new(Subject.Setting, "postgres.version", "", $"{record.From}", $"{record.To}", Effect.DataAtRisk);
            return (new([version], [new($"No other change can be deployed: {unfinished}. {unfinished.Remedy}", null)], [], []), []);
        }
        IReadOnlyList<Step> images = await ImageSupply.PlanAsync(context, hosts: null, cancel);
        if (!context.Options.DryRun && (context.Options.Yes || context.Report.Interactive))
        {
            await new WorkflowRunner(context).RunUnrecordedAsync(images, "Distribute these images for the trial upgrade?", cancel);
            images = [];
        }
        (Plan plan, UpgradeState? state) = await new UpgradeChecks(context).RunAsync(hasImages: images.Count == 0, cancel);
        return (plan, [.. images, .. state is null ? [] : new UpgradeWorkflow(context, null).Plan(state)]);
    }
}
