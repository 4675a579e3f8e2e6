using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Proxies;

/// <summary>The state of every pooler, and the way back for those that a killed switchover left paused.</summary>
internal static class Poolers
{
    /// <summary>The purpose of the job that pauses the poolers.</summary>
    public const string SwitchoverJob = "switchover";

    /// <summary>Resumes every paused pooler, unless a switchover is at work.</summary>
    /// <returns>How many were resumed.</returns>
    public static async Task<int> ResumeAsync(CommandContext context, CancellationToken cancel) =>
        await context.Jobs.RunningAsync(SwitchoverJob, cancel) is null
            ? (await RunAsync(context, resume: true, cancel)).Count(static p => p.State == "resumed")
            : 0;

    /// <exception cref="DeployException">None of them was found, though the manifest has some.</exception>
    public static async Task<IReadOnlyList<PoolerState>> LookAsync(CommandContext context, CancellationToken cancel)
    {
        IReadOnlyList<PoolerState> poolers = await RunAsync(context, resume: false, cancel);
        return poolers.Count > 0 || context.Topology.PgBouncer.Hosts.Count == 0
            ? poolers
            : throw DeployException.Failed(
                $"tasks.{context.Topology.Name}_{ServiceNames.PgBouncer} does not resolve to any pooler on the application network",
                "Run 'logs pgbouncer' to find the cause."
            );
    }

    /// <summary>Replaces the server connections without disconnecting a client.</summary>
    public static async Task ReconnectAsync(CommandContext context, CancellationToken cancel)
    {
        if (context.Topology.PgBouncer.Hosts.Count == 0)
            return;
        var result = await Job(context).RunAsync(new Reconnect(), cancel);
        foreach (string error in result.Succeeded ? result.Value.Errors.Select(static e => $"{e.Key}: {e.Value}") : [result.Error])
            context.Report.Warn("poolers", $"server connections may still have the previous settings ({error}). Run 'restart --poolers'.");
    }

    private static InternalJob Job(CommandContext context) =>
        new(context) { Networks = [context.Topology.Networks.Application], Secrets = ["ca.crt", "pgbouncer_password"] };

    private static async Task<IReadOnlyList<PoolerState>> RunAsync(CommandContext context, bool resume, CancellationToken cancel)
    {
        if (context.Topology.PgBouncer.Hosts.Count == 0)
            return [];
        var result = await Job(context).RunAsync(new Request(resume), cancel);
        var (states, errors) = result.Need("Could not read the pooler status", "Run 'status' to check the services.");
        return
        [
            .. states.Select(static p => new PoolerState(p.Key, p.Value.State, p.Value.Load)),
            .. errors.Select(static p => new PoolerState(p.Key, p.Value)),
        ];
    }

    [AgentJob("poolers", "pgbouncer.control.states")]
    internal sealed record Request(bool Resume) : IAgentRequest<Readings<Reading>>
    {
        bool IAgentRequest<Readings<Reading>>.Reads => !Resume;
    }

    [AgentJob("reconnect", "pgbouncer.control.reconnect")]
    internal sealed record Reconnect : IAgentRequest<Readings<string>>;

    internal sealed record Reading(string State, PoolerLoad? Load);
}

/// <param name="Address">In the application network.</param>
/// <param name="State">"active", "paused", "suspended", "resumed", or why it is not known.</param>
/// <param name="Load">Null unless the pooler is active.</param>
internal sealed record PoolerState(string Address, string State, PoolerLoad? Load = null);

/// <param name="Waiting">The pools in which a client has waited for at least one second.</param>
internal sealed record PoolerLoad(int Clients, int MaxClients, IReadOnlyList<WaitingPool> Waiting);

/// <param name="Clients">The clients that wait for a server connection.</param>
/// <param name="Servers">The server connections that other clients use.</param>
/// <param name="SilentSeconds">The time since any of those has responded. Without one, it is the longest wait.</param>
internal sealed record WaitingPool(string Database, string Role, int Clients, int Servers, int LongestWaitSeconds, int SilentSeconds);
