using System.Text.Json.Nodes;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Leaders;
using HAPostgres.Runtime.Workflows.Members;
using static HAPostgres.Runtime.Workflows.Standby.DemotionMethod;

namespace HAPostgres.Runtime.Workflows.Standby;

/// <summary>Makes the cluster a standby of the other one.</summary>
/// <param name="discardWrites">Whether writes that the other cluster does not have may be lost.</param>
/// <param name="confirm">This cluster's name; null to prompt for it if data is discarded.</param>
internal sealed class DemoteWorkflow(CommandContext context, bool discardWrites, string? confirm) : IWorkflow<Demotion>
{
    private readonly ClusterPair _pair = new(context);
    private readonly string _id = new MemberData(context).NewId();

    public OperationKind Kind => OperationKind.Demote;

    private string Cluster => context.Topology.Name;

    private string Other => _pair.Other.Cluster;

    public async Task<Demotion> ObserveAsync(UnfinishedOperation? unfinished, CancellationToken cancel)
    {
        StandbyTopology other = _pair.Other;
        Demotion? state = Demotion.Of(unfinished);
        IReadOnlyList<DeployedMember> members = await MemberFence.MembersAsync(context, cancel);
        if (state is null)
            state = await BeginAsync(await ClusterObserver.SeeAsync(context, cancel), cancel);
        // While a leader serves, the recorded leader and history may be outdated.
        else if (
            state is { Prepared: false, Method: not Copy }
            && (await context.Observer.LookAsync(cancel)).IsSeen(out ClusterView? view, out _)
            && members.Any(m => m.Name == view.ServingLeader?.Name && !m.IsFenced)
        )
            state = view.IsStandby ? state with { Prepared = true } : await BeginAsync(view, cancel);
        // The other cluster was promoted while this one was stopped, so the remaining WAL will never arrive.
        else if (
            state is { Prepared: false, Method: HandOver }
            && discardWrites
            && (await WalPosition.AskAsync(context, other, state.Leader!, cancel)).Other.IsSeen(out WalPosition? there, out _)
            && !there.IsStandby
        )
            state = state with { Method = Rewind };
        if (
            state is { Prepared: false, Method: HandOver }
            && members.Any(m => m.Name == state.Leader && m.Service.ServiceStatus?.RunningTasks > 0)
        )
            await LeaderLosses.RequireAsync(context, state.Leader!, cancel);
        return state with { Members = members };
    }

    public IEnumerable<Step> Plan(Demotion state)
    {
        if (state.Method == None)
            yield break;
        SharedSteps shared = new(context);
        if (state is { Prepared: false, Method: HandOver })
        {
            yield return shared.StopMembers(state.Members, state.Leader) with
            {
                SpanName = "stop",
            };
            yield return new("wait-wal", Other, $"wait for {Other} to receive all WAL", Effect.Nothing, c => WaitForWalAsync(state, c))
            {
                SpanName = $"arrival at {Other}",
            };
        }
        if (state is { Prepared: false, Method: Copy })
        {
            yield return shared.StopMembers(state.Members, state.Leader);
            yield return shared.RenameData("all members", state.Members, _id, start: false) with
            {
                SpanName = "keep the members' data aside",
            };
            yield return shared.ClearPatroniState();
        }
        Effect effect = state.Method == Rewind ? Effect.DataAtRisk : Effect.Nothing;
        if (state.Method != Copy)
            yield return new("demote", Cluster, $"configure {Cluster} as a standby of {Other}", effect, ConfigureAsync)
            {
                Stops = state.Method == Rewind ? [.. state.Members.Select(static m => m.Name)] : [],
            };
        if (state.Method != Rewind || state.Members.Any(static m => m.IsFenced || m.Service.Spec!.Mode!.Replicated!.Replicas == 0))
            yield return shared.StartMembers("all members", state.Members);
        Step wait = shared.WaitForLeader($"a standby of {Other}", "Check the members' 'logs'.", static view => view.IsStandby);
        yield return wait with
        {
            SpanName = state.Method == Copy ? $"copy {Other}" : "follow",
            DefersFailure = true,
        };
        yield return shared.WaitForReplicas();
    }

    public IEnumerable<Confirmation> Confirmations(Demotion state)
    {
        string text = state.Method switch
        {
            HandOver => $"Stop writes to {Cluster} and make it a standby of {Other}? Neither cluster accepts writes until you run "
                + $"'promote' for {Other}.",
            Rewind => $"{Other} accepts writes, and {Cluster} will become its standby. All writes to {Cluster} that did not reach "
                + $"{Other} before its promotion will be deleted.",
            _ => $"All members of {Cluster} will stop and copy the data of {Other}. The current data directories are renamed and kept.",
        };
        return [new(text, state.Method == HandOver ? null : Cluster, confirm)];
    }

    public Checkpoint Checkpoint(Demotion state) => state.Checkpoint(Cluster);

    public Task<Demotion> RefreshAsync(Demotion state, Step? finished, CancellationToken cancel) =>
        Task.FromResult(finished?.Kind is "wait-wal" or "clear-state" ? state with { Prepared = true } : state);

    public async Task<bool> UndoAsync(Demotion state)
    {
        if (state.Prepared || state.Method == Rewind)
            return false;
        await new WorkflowRunner(context).RunAsync(new AbandonDemoteWorkflow(context, null, automatic: true), CancellationToken.None);
        context.Report.Warn("demote", $"the demotion did not succeed; {Cluster} is restarting in its previous role");
        return true;
    }

    private async Task<Demotion> BeginAsync(ClusterView view, CancellationToken cancel)
    {
        // A standby cluster has no leader if none of its members can replicate.
        bool leaderless = discardWrites && view.ServingLeader is null;
        if (view.IsStandby || (leaderless && (await DynamicConfiguration.ReadAsync(context, cancel))[DynamicConfiguration.Standby] is { }))
            return new(await _pair.NeedsCopyAsync(view, discardWrites, cancel) ? Copy : None, view.Leader?.Name);
        TimelineHistory? history = await _pair.CheckDemotionAsync(view, discardWrites, cancel);
        return new(history is null ? Rewind : HandOver, view.Leader!.Name, history);
    }

    /// <summary>Writes to etcd, because Patroni's API is unavailable while the members are stopped.</summary>
    private Task ConfigureAsync(CancellationToken cancel)
    {
        PatroniTopology patroni = context.Topology.Patroni;
        return new EtcdAdministration(context).UpdateAsync($"{patroni.Namespace}/{patroni.Scope}/config", WithUpstream, cancel);

        string WithUpstream(string json)
        {
            JsonNode config = JsonNode.Parse(json)!;
            config[DynamicConfiguration.Standby] = DesiredState.Of(context.Topology).Dynamic[DynamicConfiguration.Standby]!.DeepClone();
            return config.ToJsonString();
        }
    }

    private async Task WaitForWalAsync(Demotion state, CancellationToken cancel)
    {
        string leader = state.Leader!;
        SwarmJob job = await new MemberData(context).JobAsync(leader, cancel);
        var result = await context.Report.StepAsync("last position", () =>
            new AgentClient(context).RunAsync(new LastPosition(), job, cancel)
        );
        long end = MemberData.Succeeded(leader, result);
        string seen = "";
        bool arrived = await Wait.UntilAsync(
            context.Clock,
            context.Options.Timeout,
            async () =>
            {
                Observation<WalPosition> theirs = (await WalPosition.AskAsync(context, _pair.Other, leader, cancel)).Other;
                bool answered = theirs.IsSeen(out WalPosition? there, out string? unseen);
                // The shutdown's checkpoint is the last record of this cluster's history.
                bool same = answered && there!.History.SharedWith(state.History!) > end;
                seen =
                    !answered ? unseen!
                    : same ? $"it is {end - there!.Bytes} bytes behind"
                    : $"it is on timeline {there!.History.Timeline}, which has diverged from {Cluster}";
                return same && there!.Bytes > end;
            },
            cancel
        );
        if (!arrived)
            throw new DeployException(
                ExitCode.TimedOut,
                $"{Other} has not received all WAL after {context.Options.Timeout.TotalSeconds:0} s ({seen}).",
                "Run 'status' for both clusters, and check that the other one is streaming. Then run 'demote' again."
            );
    }

    [AgentJob("last-position", "storage.directory.last_position", Reads = true)]
    internal sealed record LastPosition : IAgentRequest<long>;
}
