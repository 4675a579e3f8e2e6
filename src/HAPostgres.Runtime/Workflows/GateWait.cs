using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Workflows;

/// <summary>Reads the state repeatedly until a <see cref="Gate"/> is open. The result has the last state and its obstacle.</summary>
internal sealed class GateWait(CommandContext context, Gate gate)
{
    /// <summary>After a promotion, Patroni waits for one loop, lists a replica in the next, and relies on it in the third.</summary>
    private const int SettlingLoops = 4;

    private readonly StateReader _reader = new(context);

    /// <summary>Whether the gate uses the context's topology, because the operation is deploying it.</summary>
    public bool Deploys { get; init; }

    /// <summary>Replaces the read of the gate's parts.</summary>
    public Func<ClusterState, Task<ClusterState>>? Read { get; init; }

    /// <summary>A condition of the operation itself, which is checked if the gate is open. It returns the reason to wait.</summary>
    public Func<ClusterState, string?>? Until { get; init; }

    /// <summary>Waits until the members are healthy.</summary>
    /// <exception cref="DeployException">They are not healthy within the timeout.</exception>
    public static async Task<ClusterView> ForMembersAsync(CommandContext context, Gate gate, CancellationToken cancel)
    {
        GateResult result = await new GateWait(context, gate).RunAsync(context.Options.Timeout, cancel);
        if (result.Reason is { } reason)
            throw new DeployException(
                ExitCode.TimedOut,
                $"The cluster is not healthy after {context.Options.Timeout.TotalSeconds:0} s: {reason}.",
                "Run 'status' and 'doctor' to find the cause. A member that is restarting or copying data may still catch up."
            );
        context.Report.Detail("members", string.Join("; ", result.View.Members));
        return result.View;
    }

    /// <param name="achieved">The start of the error message, such as "The cluster is restored".</param>
    /// <exception cref="DeployException">A published port does not respond within the timeout.</exception>
    public static async Task ForPortsAsync(CommandContext context, string achieved, CancellationToken cancel)
    {
        if ((await new GateWait(context, Gate.Ports).RunAsync(context.Options.Timeout, cancel)).Obstacle is { } obstacle)
            throw new DeployException(
                ExitCode.TimedOut,
                $"{achieved}, but a check failed: {obstacle.What}.",
                $"{obstacle.Remedy} You do not need to repeat the command."
            );
    }

    /// <summary>Gives the leader time to add the streaming replicas to its quorum, so that commits do not depend on one replica.</summary>
    /// <returns>The last view, which may have no leader.</returns>
    /// <exception cref="DeployException">The members could not be read.</exception>
    public static async Task<ClusterView> ForQuorumAsync(CommandContext context, CancellationToken cancel) =>
        (await new GateWait(context, Gate.Quorum).SettleAsync(cancel)).View;

    /// <summary>Waits only for as long as Patroni's view can be outdated.</summary>
    public Task<GateResult> SettleAsync(CancellationToken cancel) =>
        RunAsync(context.Topology.Patroni.LoopWait.TimeSpan * SettlingLoops, cancel);

    public async Task<GateResult> RunAsync(TimeSpan limit, CancellationToken cancel)
    {
        // Missing credentials are an error at once, and not a failed read that is repeated.
        if (gate.Parts.HasFlag(StateParts.Members))
            _ = context.Observer;
        GateResult result = new(Deploys ? new() : await _reader.StackAsync(cancel), null, null);
        WaitProgress progress = new(context.Report, context.Clock);
        await Wait.UntilAsync(context.Clock, limit, IsOpenAsync, cancel);
        return result;

        async Task<bool> IsOpenAsync()
        {
            result = await CheckAsync(result.State with { Work = new ClusterState().Work }, cancel);
            progress.Report(result.Reason);
            return result.Reason is null;
        }
    }

    private async Task<GateResult> CheckAsync(ClusterState state, CancellationToken cancel)
    {
        state = await (Read?.Invoke(state) ?? _reader.WithClusterAsync(state, gate.Parts, TimeSpan.Zero, cancel));
        // The rules accept a replica that has received the WAL if a query delays its replay, which only the member can show.
        if (gate.Obstacle(context.Topology, state) is { Id: "lag" })
            state = await _reader.WithClusterAsync(state, StateParts.Work, TimeSpan.Zero, cancel);
        Finding? obstacle = gate.Obstacle(context.Topology, state);
        return new(state, obstacle, obstacle?.Quote ?? Until?.Invoke(state));
    }
}

/// <param name="Obstacle">Null if the gate is open.</param>
/// <param name="Reason">Why the operation cannot continue, without a final period; null if it can.</param>
internal sealed record GateResult(ClusterState State, Finding? Obstacle, string? Reason)
{
    /// <exception cref="DeployException">The members could not be read.</exception>
    public ClusterView View => ClusterObserver.Need(State.Members);
}
