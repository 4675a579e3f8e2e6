using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Workflows.Members;

namespace HAPostgres.Runtime.Workflows.Standby;

/// <summary>Starts the members that an unfinished demotion has stopped, in the role that is stored in etcd.</summary>
/// <param name="confirm">This cluster's name; null to prompt for it if the other cluster's state is unknown.</param>
/// <param name="automatic">Whether a failed demotion is reverting itself, which neither prompts nor waits for the members.</param>
internal sealed class AbandonDemoteWorkflow(CommandContext context, string? confirm, bool automatic = false) : IWorkflow<Demotion>
{
    private string? _warning;

    public OperationKind Kind => OperationKind.Demote;

    private string Cluster => context.Topology.Name;

    public async Task<Demotion> ObserveAsync(UnfinishedOperation? unfinished, CancellationToken cancel)
    {
        Demotion state = Demotion.Of(unfinished)
            ?? throw DeployException.PreconditionMissing(
                $"{Cluster} has no unfinished demotion to abandon. Nothing was changed.",
                "To reverse a finished demotion, run 'promote'."
            );
        // Only a demotion that began as a handover has stopped a writable leader.
        if (state.History is not null)
        {
            StandbyTopology other = new ClusterPair(context).Other;
            if (!(await WalPosition.AskAsync(context, other, state.Leader!, cancel)).Other.IsSeen(out WalPosition? there, out string? why))
                _warning =
                    $"The state of {other.Cluster} could not be read ({why}). If it was promoted, both clusters would accept writes.";
            if (there is { IsStandby: false } || (there is null && automatic))
                throw DeployException.Failed(
                    _warning ?? $"{other.Cluster} accepts writes, so starting {Cluster} could cause split-brain. No member was started.",
                    "Run 'demote' to finish the demotion. If some WAL did not arrive, add --discard-writes."
                );
        }
        // A member that starts may write WAL that the other cluster does not have.
        return state with { Prepared = false, Members = await MemberFence.MembersAsync(context, cancel) };
    }

    public IEnumerable<Step> Plan(Demotion state)
    {
        SharedSteps shared = new(context);
        Step start = shared.StartMembers("all members", state.Members.OrderBy(m => m.Name != state.Leader));
        return automatic ? [start] : [start, shared.WaitForReplicas()];
    }

    public IEnumerable<Confirmation> Confirmations(Demotion state) => _warning is null ? [] : [new(_warning, Cluster, confirm)];

    public Checkpoint Checkpoint(Demotion state) => state.Checkpoint(Cluster);
}
