using System.CommandLine;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Workflows.Members;
using HAPostgres.Runtime.Workflows.Repair;

namespace HAPostgres.Runtime.Commands;

/// <summary>Deletes a replica's data and copies it anew, from the leader or the newest backup.</summary>
internal static class ReinitCommand
{
    private static readonly Argument<string> s_member = new("member") { Description = "Replica to reinitialize." };
    private static readonly Option<string?> s_confirm = new("--confirm")
    {
        Description = "Confirm with the member name instead of a prompt.",
        HelpName = "member",
    };

    public static CommandDefinition Definition { get; } =
        new("reinit", "Delete a replica's data and rebuild it from the leader or the latest backup. Prompts for the member name.", RunAsync)
        {
            Guard = new(true, InMaintenance.Refused, true, "it deletes a member's data, and Patroni would not start the copy"),
            Arguments = [s_member],
            Options = [s_confirm],
            Examples = ["reinit patroni-node2                 rebuild a replica that cannot catch up"],
        };

    private static async Task<ExitCode> RunAsync(CommandContext context, ParseResult parsed, CancellationToken cancel)
    {
        string name = parsed.GetValue(s_member)!;
        await Reinitialization.RunAsync(context, name, parsed.GetValue(s_confirm), ReleaseAsync, cancel);
        context.Report.Good("reinitialized", name);
        context.Report.Json(new { Reinitialized = name });
        return ExitCode.Success;

        Task ReleaseAsync() => new MemberData(context).RunAsync(name, new Election.Release(), cancel);
    }
}
