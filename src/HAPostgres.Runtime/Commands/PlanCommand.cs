using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands.Rotation;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;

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
        Plan plan = await MakeAsync(context, cancel);
        PlanText.Write(context.Report, plan);
        if (context.Options.Json)
            await Console.Out.WriteLineAsync(PlanJson.Of(context.Topology, plan));
        // Without having seen all of it, "no change" would be a guess that a pipeline takes for a fact.
        return !plan.IsEmpty ? ExitCode.ChangesPending
            : plan.Unseen.Count > 0 ? ExitCode.Failed
            : ExitCode.Success;
    }

    public static async Task<Plan> MakeAsync(CommandContext context, CancellationToken cancel)
    {
        PlanBasis basis = await DueCertificates.AddToAsync(context, await new PlanBasisReader(context).ReadAsync(cancel), cancel);
        DesiredState desired = DesiredState.Of(context.Topology, context.Swarm.SwarmId);
        Plan plan = Planner.Make(context.Topology, desired.WithHostNames(context.Topology, basis.State.Nodes), basis);
        plan = plan with { Notes = [.. plan.Notes, .. await SecurityUpdates.NotesAsync(context, cancel)] };
        if (!NewImages.IsNeeded(plan))
            return plan;
        var missing = await Observation.OfAsync(() => NewImages.MissingAsync(context, cancel), cancel);
        return missing.IsSeen(out var hosts, out string? reason)
            ? plan with
            {
                Notes =
                [
                    .. plan.Notes,
                    .. hosts.SelectMany(static h => h.Images.Select(image => ImagePull.Describe(image, h.Node.Hostname))),
                    .. await NewImages.UpdatesAsync(context, plan, hosts, cancel),
                ],
            }
            : plan with
            {
                Unseen = [.. plan.Unseen, $"the images on the hosts: {reason}"],
            };
    }
}
