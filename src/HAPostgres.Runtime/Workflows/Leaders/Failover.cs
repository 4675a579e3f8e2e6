using System.Text.Json;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Patroni;

namespace HAPostgres.Runtime.Workflows.Leaders;

/// <summary>Promotes a replica in a cluster without a leader.</summary>
internal static class Failover
{
    /// <param name="confirm">The member's name, typed once more, where rows may be lost; null to ask for it.</param>
    public static async Task<string> RunAsync(CommandContext context, string? to, string? confirm, CancellationToken cancel)
    {
        ClusterView view = await ClusterObserver.SeeAsync(context, cancel);
        Candidate candidate = await ChooseAsync(context, view, to, cancel);
        if (candidate.HasEveryRow)
            context.Report.Confirm(
                $"Promote {candidate.Name}? {candidate.Because}, so it has every acknowledged commit.",
                context.Options.Yes
            );
        else
            context.Report.ConfirmTyped(
                $"{candidate.Because}. The cluster will lose the acknowledged commits that did not reach it.",
                candidate.Name,
                confirm
            );
        // The question may have stood for long: a leader that has come back meanwhile would lose its role, and rows with it.
        view = await ClusterObserver.SeeAsync(context, cancel);
        Candidate now = await ChooseAsync(context, view, candidate.Name, cancel);
        if (candidate.HasEveryRow && !now.HasEveryRow)
            throw new DeployException(
                ExitCode.NotConfirmed,
                $"The cluster state changed after the confirmation, and commits could now be lost: {now.Because}. Nothing was changed.",
                "Run 'failover' again to reevaluate the candidates."
            );
        string body = JsonSerializer.Serialize(new { candidate = candidate.Name });
        await context.Report.StepAsync("failover", $"Promoting {candidate.Name}", async () =>
        {
            PatroniAnswer answer = (
                await PatroniApi.AskAsync(context, "POST", "/failover", body, [candidate.Name], TimeSpan.FromSeconds(60), cancel)
            ).Succeeded("The failover");
            context.Report.Detail("failover", answer.Text);
        });
        await context.Report.StepAsync("replicas", "Waiting for the replicas", () =>
            GateWait.ForMembersAsync(context, Gate.MembersRunningIn(view), cancel)
        );
        return candidate.Name;
    }

    private static async Task<Candidate> ChooseAsync(CommandContext context, ClusterView view, string? to, CancellationToken cancel)
    {
        ClusterTopology topology = context.Topology;
        if (view.ServingLeader is { } leader)
            throw DeployException.Failed(
                $"{leader.Name} is the leader and is running. 'failover' is only for a cluster without a leader.",
                "Run 'switchover' to change the leader without data loss."
            );
        Voters? voters = (await ClusterRecord.ReadAsync(context, cancel)).Voters;
        ReceivedWal wal = voters is null ? ReceivedWal.None : await ReceivedWal.AskAsync(context, view, cancel);
        string name = (to is null ? Best(topology, view, wal) : CandidateChoice.Find(topology, view, to)).Name;
        string[] covered = wal.CoveredBy(name);
        return voters is null ? new(name, false, $"{name} was not synchronous")
            : voters.AreRepresentedBy(covered) ? new(name, true, $"{name} has received all WAL that a synchronous replica has confirmed")
            : new(name, false, $"{name} may have received less WAL than {voters.Awaited(covered)} ({wal})");
    }

    internal static MemberView Best(ClusterTopology topology, ClusterView view, ReceivedWal wal) =>
        view.Replicas.Where(r => topology.Patroni.Members.FirstOrDefault(m => m.Name == r.Name) is not { NoFailover: true })
            .OrderByDescending(r => wal.Positions.GetValueOrDefault(r.Name))
            .ThenByDescending(static r => r.IsSynchronous)
            .ThenByDescending(static r => r.Timeline ?? 0)
            .ThenBy(static r => r.ReceiveLag ?? long.MaxValue)
            .ThenBy(static r => r.Name, StringComparer.Ordinal)
            .FirstOrDefault()
        ?? throw DeployException.Failed(
            "No member is eligible for promotion.",
            "Run 'status' to see which services are running, and 'logs <member>' to see why a member is not."
        );

    /// <param name="Because">Why it has, or may not have, every acknowledged row; a sentence without a full stop.</param>
    private sealed record Candidate(string Name, bool HasEveryRow, string Because);
}
