using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;

namespace HAPostgres.Runtime.Workflows.Leaders;

/// <summary>Cancels the queries that would delay the promotion of a standby cluster. A failure does not prevent the promotion.</summary>
internal static class ReplayRelease
{
    public static async Task RunAsync(CommandContext context, string leader, CancellationToken cancel)
    {
        WorkInProgress work = await WorkInProgress.ReadAsync(context, cancel);
        if (work.Known.GetValueOrDefault(leader)?.Blockers() is not [var oldest, ..])
            return;
        context.Report.Warn("replay", $"{oldest} on {leader} blocks WAL replay and will be canceled");
        var result = await InternalJob.AsSuperuser(context).RunAsync(new Request(leader), cancel);
        foreach (string warning in result.Succeeded ? result.Value : [$"the promotion may take longer: {result.Error}"])
            context.Report.Warn("replay", PlainText.Escape(warning));
    }

    /// <summary>The response is a list of warnings.</summary>
    [AgentJob("replay", "postgres.replay.release")]
    internal sealed record Request(string Member) : IAgentRequest<string[]>;
}
