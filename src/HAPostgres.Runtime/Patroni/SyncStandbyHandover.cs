using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Patroni;

/// <summary>
/// Lets a leader choose another standby for its commits to wait for, as soon as the one that it has is away: by itself it looks only
/// once a loop, and until then no commit ends.
/// </summary>
internal static class SyncStandbyHandover
{
    private const string Purpose = "release";

    /// <summary>Until a leader that is not woken has looked by itself, with some time for the one-shot service.</summary>
    private static readonly TimeSpan s_margin = TimeSpan.FromSeconds(20);

    /// <summary>
    /// Does what takes a member away. Where commits wait for it, the leader is kept awake meanwhile, until it has chosen another one.
    /// </summary>
    public static async Task WhileAsync(
        CommandContext context,
        ClusterView view,
        string member,
        Func<Task> goesAway,
        CancellationToken cancel
    )
    {
        if (!view.Members.Any(m => m.Name == member && m.IsDesignated) || view.Leader is not { } leader)
        {
            await goesAway();
            return;
        }
        using CancellationTokenSource released = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        Request request = new(leader.Name, member, (context.Topology.Patroni.LoopWait.TimeSpan + s_margin).TotalSeconds);
        Task release = new InternalJob(context) { Secrets = PatroniApi.Secrets }.RunAsync(request, released.Token);
        try
        {
            await Wait.UntilAsync(
                context.Clock,
                TimeSpan.FromSeconds(30),
                async () => release.IsCompleted || await context.Jobs.StartedAsync(Purpose, cancel),
                cancel
            );
            await goesAway();
        }
        catch
        {
            released.Cancel();
            throw;
        }
        await release;
    }

    [AgentJob(Purpose, "patroni.api.release_standby")]
    internal sealed record Request(string Leader, string Member, double Timeout) : IAgentRequest<Done>;
}
