using System.CommandLine;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Workflows.Standby;

namespace HAPostgres.Runtime.Commands;

internal static class DemoteCommand
{
    private static readonly Option<bool> s_discardWrites = new("--discard-writes")
    {
        Description =
            "Replicate from the other cluster even though it was already promoted, and discard the writes that did not reach it. "
            + "On a standby cluster whose primary cluster was restored, copy all data again.",
    };
    private static readonly Option<bool> s_abandon = new("--abandon")
    {
        Description = "Abandon an unfinished demotion and start the members again. Rejected if the other cluster was promoted since.",
    };
    private static readonly Option<string?> s_confirm = new("--confirm")
    {
        Description = "Confirm --discard-writes or --abandon with this cluster's name instead of a prompt.",
        HelpName = "cluster",
    };

    public static CommandDefinition Definition { get; } =
        new(
            "demote",
            "Stop accepting writes and become a standby of the other cluster. Then run 'promote' for the other cluster to resume writes.",
            RunAsync
        )
        {
            Guard = new(true, InMaintenance.Refused, true, "it stops all members, and Patroni would not start them again")
            {
                Operation = OperationKind.Demote,
            },
            Options = [s_discardWrites, s_abandon, s_confirm, GuardOptions.DryRun],
            Examples =
            [
                "demote                               start a planned switchover between clusters",
                "demote --discard-writes              rejoin after the other cluster was promoted or restored",
            ],
        };

    private static Task<ExitCode> RunAsync(CommandContext context, ParseResult parsed, CancellationToken cancel)
    {
        (bool discard, string? confirm) = (parsed.GetValue(s_discardWrites), parsed.GetValue(s_confirm));
        (string name, string? other) = (context.Topology.Name, context.Topology.StandbyOf?.Cluster);
        if (!parsed.GetValue(s_abandon))
            return OperationOutput.RunAsync(context, new DemoteWorkflow(context, discard, confirm), o => Result(o.State.Method), cancel);
        if (discard)
            throw DeployException.BadUsage("--abandon and --discard-writes are mutually exclusive.", "Specify one of them.");
        string text = $"{name} is running. If 'status' shows it as a standby, 'promote' makes it accept writes.";
        AbandonDemoteWorkflow abandon = new(context, confirm);
        return OperationOutput.RunAsync(context, abandon, _ => ("abandoned", text, new { Abandoned = true }), cancel);

        (string, string, object) Result(DemotionMethod method) =>
            (
                method == DemotionMethod.Copy ? "copied" : "demoted",
                $"{name} is {(method == DemotionMethod.None ? "already " : "")}a standby of {other}"
                    + (method == DemotionMethod.HandOver ? "; run 'promote' for that cluster to resume writes" : ""),
                new { Follows = other }
            );
    }
}
