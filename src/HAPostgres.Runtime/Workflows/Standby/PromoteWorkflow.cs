using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Workflows.Leaders;

namespace HAPostgres.Runtime.Workflows.Standby;

/// <param name="IsStandby">Whether the promotion must still be requested.</param>
/// <param name="Warning">Null if the other cluster is known not to accept writes.</param>
internal sealed record PromoteState(string? Leader, bool IsStandby, bool Resumes, string? Warning = null, bool Unreachable = false);

/// <summary>Makes a standby cluster accept writes, after it has received all WAL that is available.</summary>
/// <param name="confirm">The other cluster's name; null to prompt for it if its state is unknown.</param>
internal sealed class PromoteWorkflow(CommandContext context, string? confirm) : IWorkflow<PromoteState>
{
    private readonly ClusterPair _pair = new(context);
    private bool _requested;

    public OperationKind Kind => OperationKind.Promote;

    private string Other => _pair.Other.Cluster;

    public async Task<PromoteState> ObserveAsync(UnfinishedOperation? unfinished, CancellationToken cancel)
    {
        bool streams = _pair.Other.Hosts.Count > 0;
        ClusterView view = await ClusterObserver.SeeAsync(context, cancel);
        string? leader = view.ServingLeader?.Name;
        if (leader is null && unfinished is null)
            throw DeployException.Failed(
                $"{context.Topology.Name} has no leader to promote.",
                "Run 'status' and 'doctor' to find the cause."
            );
        if (leader is null || !view.IsStandby)
            return new(leader, IsStandby: false, unfinished is not null);
        (WalPosition here, Observation<WalPosition> theirs) = await _pair.CheckPromotionAsync(leader, cancel);
        bool seen = theirs.IsSeen(out _, out string? unseen);
        string warning =
            (
                seen
                    ? ""
                    : $"The {(streams ? "state" : "repository")} of {Other} could not be read ({unseen}). It may have newer WAL, or the "
                        + "cluster may have been restored to an earlier time. "
            )
            + (streams ? "" : $"This cluster replicates only from the archive, so it is unknown whether {Other} still accepts writes. ")
            + "The last replicated transaction was committed at "
            + (here.LastTransaction.Length > 0 ? $"{here.LastTransaction} UTC" : "an unknown time")
            + $". Later commits will be lost{(seen ? " unless they are archived" : "")}. To prevent split-brain, make sure that {Other} "
            + "is down or that no client can reach it.";
        return new(leader, IsStandby: true, unfinished is not null, seen && streams ? null : warning, Unreachable: !seen);
    }

    public IEnumerable<Step> Plan(PromoteState state)
    {
        SharedSteps shared = new(context);
        if (state.IsStandby)
        {
            yield return new("wait", Other, $"catch up with {Other}", Effect.Nothing, cancel => CatchUpAsync(state, cancel))
            {
                SpanName = $"compare with {Other}",
            };
            Effect effect = state.Warning is null ? Effect.Nothing : Effect.DataAtRisk;
            yield return new("promote", context.Topology.Name, $"promote {context.Topology.Name}", effect, cancel =>
                RequestAsync(state.Leader!, cancel)
            );
        }
        else if (!state.Resumes)
            yield break;
        Step wait = shared.WaitForLeader("a writable member", "Check 'status' and the members' 'logs'.", static view => !view.IsStandby);
        yield return wait with
        {
            SpanName = "promote",
            DefersFailure = true,
        };
        yield return shared.WaitForReplicas();
    }

    public IEnumerable<Confirmation> Confirmations(PromoteState state) => state.Warning is null ? [] : [new(state.Warning, Other, confirm)];

    public Checkpoint Checkpoint(PromoteState state) =>
        Workflows.Checkpoint.Of($"a promotion of {context.Topology.Name}", "promote", "to finish it, or 'demote' to remain a standby");

    public async Task<PromoteState> RefreshAsync(PromoteState state, Step? finished, CancellationToken cancel) =>
        finished?.Subject == "replicas" && (await context.Observer.LookAsync(cancel)).IsSeen(out ClusterView? view, out _)
            ? state with
            {
                Leader = view.Leader?.Name ?? state.Leader,
            }
            : state;

    public Task<bool> UndoAsync(PromoteState state) => Task.FromResult(state.IsStandby && !state.Resumes && !_requested);

    private async Task RequestAsync(string leader, CancellationToken cancel)
    {
        await ReplayRelease.RunAsync(context, leader, cancel);
        _requested = true;
        (await PatroniApi.AskAnyAsync(context, "PATCH", "/config", """{"standby_cluster":null}""", cancel)).Succeeded("The promotion");
    }

    /// <summary>Repeats the checks, because the other cluster may have changed during the prompt.</summary>
    private async Task CatchUpAsync(PromoteState state, CancellationToken cancel)
    {
        long behind = 0;
        if (!await Wait.UntilAsync(context.Clock, context.Options.Timeout, HasAllAsync, cancel))
            throw new DeployException(
                ExitCode.TimedOut,
                $"{state.Leader} is still {behind} bytes of WAL behind {Other} after {context.Options.Timeout.TotalSeconds:0} s. Nothing "
                    + "was changed.",
                $"Check the replication with 'status' and 'logs {state.Leader}'. Run 'promote' again when it has caught up."
            );

        async Task<bool> HasAllAsync()
        {
            (WalPosition here, Observation<WalPosition> theirs) = await _pair.CheckPromotionAsync(state.Leader!, cancel);
            if (!theirs.IsSeen(out WalPosition? there, out string? unseen) && !state.Unreachable)
                throw new DeployException(
                    ExitCode.NotConfirmed,
                    $"The state of {Other} can no longer be read ({unseen}). Nothing was changed.",
                    "Run 'promote' again to confirm possible data loss."
                );
            behind = (there ?? here).Bytes - here.Bytes;
            return behind <= 0;
        }
    }
}
