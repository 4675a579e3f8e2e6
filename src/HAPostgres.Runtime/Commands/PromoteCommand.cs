using System.CommandLine;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Workflows;
using HAPostgres.Runtime.Workflows.Import;
using HAPostgres.Runtime.Workflows.Standby;

namespace HAPostgres.Runtime.Commands;

internal static class PromoteCommand
{
    private static readonly Option<string[]> s_confirm = new("--confirm")
    {
        Description =
            "If the primary cluster is unreachable, confirm possible data loss with that cluster's name instead of a prompt. "
            + "For an import, specify this cluster's name, or the ID of a difference. Repeatable.",
        HelpName = "name",
        AllowMultipleArgumentsPerToken = false,
    };

    public static CommandDefinition Definition { get; } =
        new(
            "promote",
            "Promote a standby cluster so that it accepts writes. Commits that it has not received are lost. "
                + "If the primary cluster is still running, run 'demote' for it first. During an import, cut over from the source.",
            static (context, parsed, cancel) =>
                RunAsync(
                    context,
                    parsed.GetValue(s_confirm)?.FirstOrDefault(static c => !c.Contains(':', StringComparison.Ordinal)),
                    cancel
                )
        )
        {
            Guard = new(true, InMaintenance.Refused, true, "Patroni would not promote a member") { Operation = OperationKind.Promote },
            Options = [s_confirm, GuardOptions.DryRun],
            Examples =
            [
                "promote                              promote without data loss after 'demote'",
                "promote --confirm orders             promote after losing the primary cluster orders",
            ],
        };

    /// <param name="confirm">The name of a cluster. Unlike the ID of a difference, it has no colon.</param>
    private static async Task<ExitCode> RunAsync(CommandContext context, string? confirm, CancellationToken cancel) =>
        await new DatabaseImport(context).CutoverAsync(confirm, cancel) is { } cutover
            ? await OperationOutput.RunAsync(context, cutover, o => ("import", cutover.Result(o.State), new object()), cancel)
            : await OperationOutput.RunAsync(context, new PromoteWorkflow(context, confirm), o => Result(context, o), cancel);

    private static (string, string, object) Result(CommandContext context, Outcome<PromoteState> outcome)
    {
        (string? leader, string other) = (outcome.State.Leader, context.Topology.StandbyOf!.Cluster);
        return outcome.Steps.Count == 0
            ? ("leader", $"{leader} already accepts writes", new { Leader = leader })
            : (
                "promoted",
                $"{leader} accepts writes. To use {other} as a standby, set standbyOf in its manifest.",
                new { Leader = leader }
            );
    }
}
