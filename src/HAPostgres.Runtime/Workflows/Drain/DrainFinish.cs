using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Workflows.Drain;

/// <summary>Returns a host to service. No state of the cluster prevents that, because the host may be what the cluster lacks.</summary>
/// <remarks>The state is the node's ID, or null if the host has been removed from the manifest.</remarks>
internal sealed class DrainFinish(CommandContext context, string host) : IWorkflow<string?>
{
    private static readonly ScaledLimit s_verifyLimit = ScaledLimit.Docker(TimeSpan.FromMinutes(2));

    /// <summary>The unfinished drain of another host, which must stay recorded.</summary>
    private UnfinishedOperation? _other;

    /// <summary>Whether members can stay stopped on purpose.</summary>
    private bool _isHeld;

    public OperationKind Kind => OperationKind.Drain;

    public async Task<string?> ObserveAsync(UnfinishedOperation? unfinished, CancellationToken cancel)
    {
        ClusterState swarm = await new StateReader(context).StackAsync(cancel);
        _other = unfinished?.Data.GetString() == host ? null : unfinished;
        _isHeld = _other is not null || (swarm with { Unfinished = await UnfinishedOperation.LookAsync(context, cancel) }).IsOffline;
        ClusterTopology deployed = swarm.Running(context.Topology);
        // A deployed host that is up returns even if the manifest no longer lists it, because it still has members.
        bool isUp = NodeLabels.HostsOf(deployed, [.. swarm.Nodes.Where(static n => n.Ready)]).ContainsKey(host);
        bool isRemoved = unfinished != _other && !isUp && new[] { deployed, context.Topology }.Any(t => t.Hosts.All(h => h.Name != host));
        return isRemoved ? null : DrainChecks.NodeOf(context, deployed, host, swarm.Nodes).Id;
    }

    public IEnumerable<Step> Plan(string? state)
    {
        if (state is not null)
        {
            yield return new("activate", host, $"let {host} run tasks", Effect.Nothing, cancel => ActivateAsync(state, cancel));
            yield return new("wait", host, "wait for the services and the replicas", Effect.Nothing, WaitAsync);
        }
        yield return new("verify", "cluster", "verify the cluster", Effect.Nothing, VerifyAsync) { DefersFailure = true };
    }

    public IEnumerable<Confirmation> Confirmations(string? state) => [];

    public Checkpoint Checkpoint(string? state) =>
        _other is null
            ? Workflows.Checkpoint.Of($"a drain of {host}", $"drain {host} --finish", data: host)
            : new(_other.Name, _other.Remedy, _other.Data) { Standing = _other.Step };

    private async Task ActivateAsync(string id, CancellationToken cancel)
    {
        await context.Swarm.UpdateNodeAsync(id, static spec => spec.Availability = "active", cancel);
        await UntilAsync(Gate.Nodes([id]), cancel);
    }

    private async Task WaitAsync(CancellationToken cancel)
    {
        if (!_isHeld)
            _isHeld = (await UntilAsync(Gate.Members.And(Gate.Tasks).OrMaintenance(), cancel)).IsPaused;
    }

    private async Task<ClusterState> UntilAsync(Gate gate, CancellationToken cancel)
    {
        GateResult result = await new GateWait(context, gate).RunAsync(context.Options.Timeout, cancel);
        return result.Reason is null
            ? result.State
            : throw new DeployException(
                ExitCode.TimedOut,
                $"{host} is not back after {context.Options.Timeout.TotalSeconds:0} s: {result.Reason}.",
                $"Run 'doctor' to find the cause, and then 'drain {host} --finish' again."
            );
    }

    /// <summary>The proxies and the leader need a few of their own checks before they use the member.</summary>
    private async Task VerifyAsync(CancellationToken cancel)
    {
        Check[] failed = [];
        if (!await Wait.UntilAsync(context.Clock, _isHeld ? TimeSpan.MinValue : context.Scale.Of(s_verifyLimit), PassesAsync, cancel))
            throw DeployException.Failed(
                $"{host} accepts tasks, but 'verify' fails: "
                    + $"{string.Join("; ", Checklist.Grouped(failed).Select(static c => $"{c.Name}: {c.Detail}"))}.",
                "Run 'doctor', and repair the cluster before you drain another host."
            );

        async Task<bool> PassesAsync()
        {
            if (failed is not [])
                await Task.Delay(TimeSpan.FromSeconds(5), context.Clock, cancel);
            ClusterState state = await new Examination(context, Examination.ForVerify).RunAsync(cancel);
            return (failed = [.. Checklist.Of(context.Topology, state).Where(static c => !c.Passed)]) is [];
        }
    }
}
