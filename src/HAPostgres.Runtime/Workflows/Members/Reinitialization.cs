using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Workflows.Leaders;

namespace HAPostgres.Runtime.Workflows.Members;

/// <summary>Deletes a replica's data and waits until Patroni has rebuilt it.</summary>
internal static class Reinitialization
{
    /// <param name="confirm">The member's name, typed once more; null to ask for it.</param>
    /// <param name="release">Lets a diverged member replace its data. Such a member runs no Patroni.</param>
    public static async Task RunAsync(CommandContext context, string name, string? confirm, Func<Task> release, CancellationToken cancel)
    {
        ClusterView view = await ClusterObserver.SeeAsync(context, cancel);
        bool isComplete = context.Topology.Patroni.Members.All(m => view.Members.Any(v => v.Name == m.Name));
        Dictionary<string, string> diverged = isComplete ? [] : (await ClusterRecord.ReadAsync(context, cancel)).Diverged;
        string? divergence = diverged.GetValueOrDefault(name);
        if (divergence is null && CandidateChoice.Find(context.Topology, view, name).IsLeader)
            throw DeployException.BadUsage($"{name} is the leader. Only a replica can be reinitialized.", "Run 'switchover' first.");
        if (view.ServingLeader is not { } leader)
            throw DeployException.Failed(
                $"There is no leader to copy from. The data of {name} was not changed.",
                "Check 'status', and run 'failover' if no member is promoted automatically."
            );
        string source = context.Topology.Backup is null ? leader.Name : $"{leader.Name} or the latest backup";
        string loss = divergence is null ? "" : $"{name} may have commits that the leader lacks: {divergence}. ";
        if (divergence is null)
            await WorkInProgress.AnnounceAsync(context, [name], switchesOver: false, cancel);
        context.Report.ConfirmTyped($"{loss}All data of {name} will be deleted and copied again from {source}.", name, confirm);
        context.Report.Step($"Reinitializing {name}");
        await (divergence is null ? BeginAsync(context, name, cancel) : release());
        await context.Report.StepAsync($"reinit {name}", $"Waiting for {name} to copy the data and catch up", () =>
            GateWait.ForMembersAsync(context, Gate.MembersExcept(m => m != name && diverged.ContainsKey(m)), cancel)
        );
    }

    private static async Task BeginAsync(CommandContext context, string name, CancellationToken cancel)
    {
        (
            await PatroniApi.AskAsync(context, "POST", "/reinitialize", """{"force":true}""", [name], TimeSpan.FromSeconds(60), cancel)
        ).Succeeded($"The reinitialization of {name}");
        // Until Patroni has begun, the replica still streams as before.
        await Wait.UntilAsync(
            context.Clock,
            TimeSpan.FromSeconds(20),
            async () =>
                (await context.Observer.LookAsync(cancel)).IsSeen(out ClusterView? now, out _)
                && !Gate.Serving(name).IsOpen(context.Topology, now),
            cancel
        );
    }
}
