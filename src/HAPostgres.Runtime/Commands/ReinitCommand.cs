using System.CommandLine;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Patroni;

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
        new(
            "reinit",
            "Delete a replica's data and rebuild it from the leader or the latest backup. Prompts for the member name.",
            static (context, parsed, cancel) => RunAsync(context, parsed.GetValue(s_member)!, parsed.GetValue(s_confirm), cancel)
        )
        {
            Guard = new(true, InMaintenance.Refused, true, "it deletes a member's data, and Patroni would not start the copy"),
            Arguments = [s_member],
            Options = [s_confirm],
            Examples = ["reinit patroni-node2                 rebuild a replica that cannot catch up"],
        };

    /// <param name="confirm">The member's name, typed once more; null to ask for it.</param>
    public static async Task<ExitCode> RunAsync(CommandContext context, string name, string? confirm, CancellationToken cancel)
    {
        ClusterView view = await ClusterObserver.SeeAsync(context, cancel);
        MemberView member = CandidateChoice.Find(context.Topology, view, name);
        if (member.IsLeader)
            throw new DeployException(
                ExitCode.BadUsage,
                $"{name} is the leader. Only a replica can be reinitialized.",
                "Run 'switchover' first."
            );
        if (view.ServingLeader is not { } leader)
            throw new DeployException(
                ExitCode.Failed,
                $"There is no leader to copy from. The data of {name} was not changed.",
                "Check 'status', and run 'failover' if no member is promoted automatically."
            );
        string source = context.Topology.Backup is null ? leader.Name : $"{leader.Name} or the latest backup";
        context.Report.ConfirmTyped($"All data of {name} will be deleted and copied again from {source}.", name, confirm);
        context.Report.Step($"Reinitializing {name}");
        (
            await PatroniApi.AskAsync(context, "POST", "/reinitialize", """{"force":true}""", [name], TimeSpan.FromSeconds(60), cancel)
        ).Succeeded($"The reinitialization of {name}");
        // Until Patroni has begun, the replica still streams as before.
        await Wait.UntilAsync(
            context.Clock,
            TimeSpan.FromSeconds(20),
            async () =>
                (await context.Observer.LookAsync(cancel)).IsSeen(out ClusterView? now, out _)
                && now.Members.FirstOrDefault(m => m.Name == name) is not { State: "streaming" or "running" },
            cancel
        );
        await context.Report.StepAsync(
            $"reinit {name}",
            $"Waiting for {name} to copy the data and catch up",
            () => ClusterHealth.WaitAsync(context, cancel)
        );
        context.Report.Good("reinitialized", name);
        context.Report.Json(new { Reinitialized = name });
        return ExitCode.Success;
    }
}
