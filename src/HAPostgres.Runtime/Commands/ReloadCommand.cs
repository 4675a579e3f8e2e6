using System.CommandLine;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Workflows.Members;

namespace HAPostgres.Runtime.Commands;

/// <summary>Lets Patroni and PostgreSQL read their configuration again. No connection is closed.</summary>
internal static class ReloadCommand
{
    private static readonly Argument<string[]> s_members = new("member")
    {
        Description = "Members to reload. Default: all members.",
        Arity = ArgumentArity.ZeroOrMore,
    };

    public static CommandDefinition Definition { get; } =
        new("reload", "Reload the Patroni and PostgreSQL configuration without a restart.", static (context, parsed, cancel) =>
            RunAsync(context, parsed.GetValue(s_members) ?? [], cancel)
        )
        {
            Guard = new(true, InMaintenance.Allowed, false, "it restarts nothing"),
            Arguments = [s_members],
            Examples = ["reload                               reload all members"],
        };

    public static async Task<ExitCode> RunAsync(CommandContext context, IReadOnlyCollection<string> names, CancellationToken cancel)
    {
        IReadOnlyList<string> members =
        [
            .. MemberChoice
                .Of(context.Topology, await ClusterObserver.SeeAsync(context, cancel), names, null, pendingOnly: false)
                .Select(static m => m.Name),
        ];
        context.Report.Step("Reloading the configuration");
        IReadOnlyList<PatroniAnswer> answers = await PatroniApi.AskEachAsync(context, "POST", "/reload", "", members, cancel);
        foreach (PatroniAnswer answer in answers)
            context.Report.Detail(answer.Member, answer.Succeeded($"The reload of {answer.Member}").Text);
        context.Report.Json(new { Reloaded = answers.Select(static a => a.Member) });
        if (members.Except(answers.Select(static a => a.Member)).ToList() is { Count: > 0 } silent)
            throw DeployException.Failed(
                $"Patroni did not respond on {string.Join(", ", silent)}.",
                "Check 'logs <member>', then run 'reload' again."
            );
        context.Report.Good("reload", $"requested on {string.Join(", ", members)}");
        return ExitCode.Success;
    }
}
