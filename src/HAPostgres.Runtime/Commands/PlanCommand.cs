using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Workflows;
using HAPostgres.Runtime.Workflows.Deploy;
using HAPostgres.Runtime.Workflows.Import;
using HAPostgres.Runtime.Workflows.Repair;
using HAPostgres.Runtime.Workflows.Upgrade;

namespace HAPostgres.Runtime.Commands;

/// <summary>Shows what <c>deploy</c> would do. Changes nothing.</summary>
internal static class PlanCommand
{
    public static CommandDefinition Definition { get; } =
        new(
            "plan",
            "Preview the changes that 'deploy' would apply and their impact, such as a reload, a restart, a switchover or a risk "
                + "of data loss.",
            static (context, _, cancel) => RunAsync(context, cancel)
        )
        {
            Guard = CommandGuard.Reads,
            NeedsStack = true,
            Examples =
            [
                "plan                                                  preview a deployment",
                "plan --json | jq '.changes[] | select(.byHand)'       list manual changes (drift)",
            ],
            ExitCodes = "plan: 0 no changes; 1 no changes found, but some state could not be read;\n2 changes pending.",
        };

    public static async Task<ExitCode> RunAsync(CommandContext context, CancellationToken cancel)
    {
        (Plan plan, IReadOnlyList<Step> steps) = await PreviewAsync(context, cancel);
        PlanText.Write(context.Report, plan);
        new WorkflowRunner(context).Preview(steps, first: 1);
        context.Report.Line("plan", PlanText.Summary(plan));
        if (context.Options.Json)
            await Console.Out.WriteLineAsync(PlanJson.Of(context.Topology, plan, steps), cancel);
        // Without having seen all of it, "no change" would be a guess that a pipeline takes for a fact.
        return !plan.IsEmpty ? ExitCode.ChangesPending
            : plan.Unseen.Count > 0 ? ExitCode.Failed
            : ExitCode.Success;
    }

    public static async Task<Plan> MakeAsync(CommandContext context, CancellationToken cancel) =>
        (await PreviewAsync(context, cancel)).Plan;

    private static Task<(Plan Plan, IReadOnlyList<Step> Steps)> PreviewAsync(CommandContext context, CancellationToken cancel) =>
        context.Swarm.Shared.DuringAsync(() => WithRepairsAsync(context, cancel));

    private static async Task<(Plan Plan, IReadOnlyList<Step> Steps)> WithRepairsAsync(CommandContext context, CancellationToken cancel)
    {
        ClusterRepair repair = new(context, RepairScope.All);
        await repair.PlanAsync(cancel);
        (Plan plan, IReadOnlyList<Step> steps) = repair is { Steps.Count: > 0, SeesLeader: false }
            ? (new Plan([], [], [], ["other changes: they are planned after the repair"]), [])
            : await ChangesAsync(context, cancel);
        return (repair.AddTo(plan), [.. repair.Steps, .. steps]);
    }

    private static async Task<(Plan Plan, IReadOnlyList<Step> Steps)> ChangesAsync(CommandContext context, CancellationToken cancel)
    {
        if (await MajorUpgrade.AppliesAsync(context, new(), cancel))
            return await MajorUpgrade.PreviewAsync(context, cancel);
        (Plan plan, IReadOnlyList<Step> steps) = await Deployment.PreviewAsync(context, cancel);
        return await new DatabaseImport(context).PreviewAsync(plan, steps, cancel);
    }
}
