using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;

namespace HAPostgres.Runtime.Planning;

/// <summary>The state for <c>status</c>.</summary>
internal sealed partial class StateReader
{
    private const StateParts StatusParts =
        StateParts.Etcd
        | StateParts.Members
        | StateParts.Backups
        | StateParts.RecordedFacts
        | StateParts.History
        | StateParts.Certificates
        | StateParts.Activity;

    public Task<ClusterState> ForStatusAsync(CancellationToken cancel) =>
        context.Swarm.Shared.DuringAsync(async () =>
        {
            ClusterState state = await SwarmAsync(cancel);
            if (!state.Services.All(StoppedService.Is))
            {
                Task<ClusterState> members = WithMembersAsync(state, cancel);
                Task<StateUpdate[]> measurements = Task.WhenAll(Start(state, StateParts.Measurements, TimeSpan.Zero, cancel));
                await Task.WhenAll(members, measurements);
                state = Apply(await members, await measurements);
            }
            state = state with { Unfinished = await UnfinishedOperation.LookAsync(context, cancel) };
            bool imports = state.Unfinished.Known?.Any(static o => o.Kind == OperationKind.Import) == true;
            return imports ? state with { Import = await ImportProgress.LookAsync(context, cancel) } : state;
        });

    private async Task<ClusterState> WithMembersAsync(ClusterState state, CancellationToken cancel)
    {
        state = await WithClusterAsync(state, StatusParts, TimeSpan.Zero, cancel);
        // The container of a diverged member runs without Patroni.
        var running = state.Active(context.Topology).Where(m => !state.Incomplete.Contains(m.Service)).Select(static m => m.Name);
        bool isAbsent = state.Members.Known is { } view && running.Except(view.Members.Select(static m => m.Name)).Any();
        return await WithClusterAsync(state, isAbsent ? StateParts.Record : StateParts.None, TimeSpan.Zero, cancel);
    }
}
