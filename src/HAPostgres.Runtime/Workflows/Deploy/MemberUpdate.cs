using System.Net;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Workflows.Leaders;

namespace HAPostgres.Runtime.Workflows.Deploy;

/// <summary>Takes one member of Patroni away and back, and the leader's role from it before.</summary>
internal sealed class MemberUpdate(CommandContext context, StackApplier applier, ReadinessWatch readiness)
{
    private const int SwitchoverAttempts = 3;

    /// <param name="view">By which the member was chosen.</param>
    /// <param name="wanted">Its new specification; null where a restart of PostgreSQL is enough.</param>
    /// <exception cref="ReplanException">The leader has changed, and must not be restarted as a replica.</exception>
    public async Task RestartAsync(ClusterView view, string member, ServiceSpec? wanted, CancellationToken cancel)
    {
        if ((await GateWait.ForQuorumAsync(context, cancel)).Leader?.Name != view.Leader?.Name)
            throw new ReplanException();
        await SyncStandbyHandover.WhileAsync(
            context,
            view,
            member,
            () => wanted is not null ? applier.UpdateAsync(wanted, readiness, cancel) : RestartPostgresAsync(member, cancel),
            cancel
        );
    }

    private async Task RestartPostgresAsync(string member, CancellationToken cancel)
    {
        PatroniAnswer answer = await PatroniApi.AskAsync(
            context,
            "POST",
            "/restart",
            """{"restart_pending":true}""",
            [member],
            context.Options.Timeout,
            cancel
        );
        // A setting that went back meanwhile waits for nothing any more.
        if (
            answer.Status == (int)HttpStatusCode.ServiceUnavailable
            && answer.Text.Contains("restart conditions are not satisfied", StringComparison.Ordinal)
        )
            context.Report.Line(member, "a restart is no longer pending");
        else
            answer.Succeeded($"The restart of {member}");
    }

    /// <summary>Gives the leader's role to a replica.</summary>
    public async Task HandOverAsync(string from, CancellationToken cancel)
    {
        // A refusal changes nothing, and its cause (a member that answers late, a transaction that runs for long) often passes.
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                await context.Report.StepAsync("switchover", () => Switchover.RunAsync(context, to: null, cancel));
                return;
            }
            catch (DeployException e) when (e.IsTransient && attempt < SwitchoverAttempts)
            {
                context.Report.Warn("switchover", $"{e.Message} Retrying.");
                await Task.Delay(context.Topology.Patroni.LoopWait.TimeSpan, context.Clock, cancel);
                ClusterView view = await readiness.WaitForMembersAsync("a rejected switchover", new HashSet<string>(), cancel);
                if (view.Leader?.Name is { } leader && leader != from)
                    return;
            }
        }
    }
}
