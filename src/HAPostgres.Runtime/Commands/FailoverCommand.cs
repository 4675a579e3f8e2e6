using System.CommandLine;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Workflows.Leaders;
using HAPostgres.Runtime.Workflows.Repair;

namespace HAPostgres.Runtime.Commands;

/// <summary>Makes a member the leader of a cluster that has none.</summary>
internal static class FailoverCommand
{
    private static readonly Option<string?> s_to = new("--to")
    {
        Description = "Member to promote. Default: the replica that has received the most WAL.",
        HelpName = "member",
    };
    private static readonly Option<string?> s_confirm = new("--confirm")
    {
        Description = "Confirm possible data loss with the member name instead of a prompt.",
        HelpName = "member",
    };

    public static CommandDefinition Definition { get; } =
        new(
            "failover",
            "Promote a replica when the cluster has no leader. The cluster loses the commits that the replica has not received. "
                + "A member that has such commits stays stopped when it returns. "
                + "If a leader is running, use 'switchover'.",
            RunAsync
        )
        {
            Guard = new(true, InMaintenance.Allowed, false, "a leader can fail during maintenance or a rolling update"),
            Options = [s_to, s_confirm],
            Examples = ["failover --to patroni-node2          promote this member manually"],
        };

    private static async Task<ExitCode> RunAsync(CommandContext context, ParseResult parsed, CancellationToken cancel)
    {
        (string? to, string? confirm) = (parsed.GetValue(s_to), parsed.GetValue(s_confirm));
        Election election = new(context, await new StateReader(context).StackAsync(cancel));
        string leader = await election.ForceAsync(to, confirm, cancel) ?? await Failover.RunAsync(context, to, confirm, cancel);
        context.Report.Good("failover", $"{leader} is the leader");
        await UnreplicatedCommits.WarnIfWaitingAsync(context, cancel);
        context.Report.Json(new { Leader = leader });
        return ExitCode.Success;
    }
}
