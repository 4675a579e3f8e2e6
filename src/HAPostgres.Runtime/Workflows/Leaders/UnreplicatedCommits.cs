using System.Text.Json.Nodes;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Runtime.Workflows.Leaders;

/// <summary>Lets a leader in strict mode acknowledge commits until a replica streams.</summary>
internal static class UnreplicatedCommits
{
    /// <param name="confirm">The cluster's name; null to prompt for it.</param>
    public static async Task AcceptAsync(CommandContext context, string? confirm, CancellationToken cancel)
    {
        ServerAccess[] servers = await ServerAccess.FindLeaderAsync(context, cancel);
        string responses = string.Join("; ", servers.Select(static s => $"{s.Name}: {s.Error ?? "it is a replica"}"));
        ServerAccess leader = servers.FirstOrDefault(static s => s.Primary)
            ?? throw DeployException.Failed($"Could not find the leader ({responses}).", "Run 'doctor' to find the cause.");
        if (!leader.CommitsWait)
        {
            context.Report.Good("commits", $"commits on {leader.Name} are not waiting for a missing replica, so nothing was changed");
            return;
        }
        context.Report.ConfirmTyped(
            $"Until a replica streams, commits will be only on {leader.Name}. They are lost if its disk fails.",
            context.Topology.Name,
            confirm
        );
        string change = new JsonObject { [ClusterRecord.Unreplicated] = true }.ToJsonString();
        (await PatroniApi.AskAnyAsync(context, "PATCH", "/config", change, cancel)).Succeeded("The request to accept unreplicated commits");
        async Task<bool> ContinueAsync() =>
            (await ServerAccess.FindLeaderAsync(context, cancel)).Any(static s => s is { Primary: true, CommitsWait: false });
        if (!await Wait.UntilAsync(context.Clock, context.Options.Timeout, ContinueAsync, cancel))
            throw new DeployException(
                ExitCode.TimedOut,
                $"Commits still wait after {context.Options.Timeout.TotalSeconds:0} s.",
                $"Run 'doctor' and 'logs {leader.Name}' to find the cause."
            );
        context.Report.Good("commits", $"{leader.Name} acknowledges unreplicated commits until a replica streams");
    }

    /// <summary>A failover that leaves no replica does not make the cluster writable.</summary>
    public static async Task WarnIfWaitingAsync(CommandContext context, CancellationToken cancel)
    {
        if (
            context.Topology.Patroni.SynchronousModeStrict
            && (await context.Observer.LookAsync(cancel)).Known is { IsStandby: false, Leader: { } leader } view
            && !view.Replicas.Any(static r => r.IsRunning)
        )
        {
            Finding finding = ServerRules.CommitsWait(leader.Name);
            context.Report.Warn(finding.Where, $"{finding.What}. {finding.Remedy}");
        }
    }
}
