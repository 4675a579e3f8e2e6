using System.Text.Json;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Workflows.Deploy;
using HAPostgres.Runtime.Workflows.Leaders;
using HAPostgres.Runtime.Workflows.Members;

namespace HAPostgres.Runtime.Workflows.Lifecycle;

/// <param name="Members">Empty for all.</param>
/// <param name="Role">"leader" or "replica"; null for both.</param>
/// <param name="Pending">Whether only members with a pending restart are selected.</param>
/// <param name="InPlace">Whether the leader restarts without a switchover.</param>
/// <param name="Poolers">Whether the poolers restart instead of the members.</param>
internal sealed record RestartRequest(string[] Members, string? Role, bool Pending, bool InPlace, bool Poolers)
{
    public string CommandLine =>
        string.Join(' ', ["restart", .. Members])
        + $"{(Role is null ? "" : $" --role {Role}")}{(Pending ? " --pending" : "")}{(InPlace ? " --in-place" : "")}"
        + (Poolers ? " --poolers" : "");
}

/// <param name="Left">The members that have not restarted yet.</param>
internal sealed record RestartState(string CommandLine, string[] Left, string? Leader);

/// <summary>Restarts the poolers, or PostgreSQL on one member at a time with the leader last.</summary>
internal sealed class RestartWorkflow(CommandContext context, RestartRequest request) : IWorkflow<RestartState>
{
    public OperationKind Kind => OperationKind.Restart;

    public async Task<RestartState> ObserveAsync(UnfinishedOperation? unfinished, CancellationToken cancel)
    {
        if (request.Poolers)
            return new(request.CommandLine, [], null);
        ClusterView view = await ClusterObserver.SeeAsync(context, cancel);
        // After a switchover, the same options would select other members.
        IReadOnlyList<MemberView> members =
            unfinished?.Data.Deserialize<RestartState>() is { } before && before.CommandLine == request.CommandLine && !request.Pending
                ? MemberChoice.Of(context.Topology, view, before.Left, role: null, pendingOnly: false)
                : MemberChoice.Of(context.Topology, view, request.Members, request.Role, request.Pending);
        if (members.Any(static m => m.IsLeader) && !request.InPlace)
            _ = CandidateChoice.ForSwitchover(await new StateReader(context).DeployedAsync(cancel), view, null);
        return State([.. members.Select(static m => m.Name)], view.Leader?.Name);
    }

    public IEnumerable<Step> Plan(RestartState state) =>
        request.Poolers
            ? [new("restart", ServiceNames.PgBouncer, "restart poolers", Effect.Restart, cancel => PoolerRestart.RunAsync(context, cancel))]
            : state.Left.Select(member => Restart(member, member == state.Leader));

    public IEnumerable<Confirmation> Confirmations(RestartState state) =>
        [
            new(
                request.Poolers
                    ? "Restart the poolers one at a time? Their clients must reconnect."
                    : $"Restart PostgreSQL on {string.Join(", then ", state.Left)}?"
            ),
        ];

    public Checkpoint Checkpoint(RestartState state) =>
        Workflows.Checkpoint.Of($"a restart of {context.Topology.Name}", request.CommandLine, data: state);

    public async Task<RestartState> RefreshAsync(RestartState state, Step? finished, CancellationToken cancel)
    {
        string[] left = [.. state.Left.Where(m => m != finished?.Subject)];
        if (left.Length == 0)
            return state with { Left = [] };
        return (await GateWait.ForQuorumAsync(context, cancel)).Leader is { } leader
            ? State(left, leader.Name)
            : throw DeployException.Failed(
                $"There is no leader, and a restart could interrupt a promotion. Not restarted: {string.Join(", ", left)}.",
                "Run 'doctor' to find the cause."
            );
    }

    private RestartState State(string[] left, string? leader)
    {
        bool skipsLeader = request.Role == "replica" && left.Contains(leader);
        if (skipsLeader)
            context.Report.Warn("restart", $"skipping {leader} because it has become the leader and --role replica was specified");
        return new(request.CommandLine, [.. left.Where(m => !skipsLeader || m != leader).OrderBy(m => m == leader)], leader);
    }

    private Step Restart(string member, bool leads)
    {
        Effect effect =
            !leads ? Effect.RestartOfReplica
            : request.InPlace ? Effect.RestartOfLeader
            : Effect.Switchover;
        return new("restart-postgres", member, $"restart {member}", effect, RunAsync)
        {
            Reason = effect == Effect.Switchover ? "the leader, with a switchover" : "",
        };

        async Task RunAsync(CancellationToken cancel)
        {
            // A switchover restarts the old leader as a replica.
            if (effect == Effect.Switchover)
                await Switchover.RunAsync(context, to: null, cancel);
            else
                (await PatroniApi.AskAsync(context, "POST", "/restart", "{}", [member], context.Options.Timeout, cancel)).Succeeded(
                    $"The restart of {member}"
                );
            await GateWait.ForMembersAsync(context, Gate.Members, cancel);
        }
    }
}
