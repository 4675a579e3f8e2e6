using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Workflows.Members;

namespace HAPostgres.Runtime.Workflows.Restore;

/// <summary>Starts all members with the data that they had before the unfinished restore.</summary>
/// <param name="confirm">The cluster's name; null to prompt for it.</param>
/// <param name="automatic">Whether a failed restore is reverting itself, which neither prompts nor waits for the members.</param>
internal sealed class AbandonRestoreWorkflow(CommandContext context, string? confirm, bool automatic = false) : IWorkflow<UnfinishedRestore>
{
    public OperationKind Kind => OperationKind.Restore;

    public bool RetriesRequests => true;

    private string Cluster => context.Topology.Name;

    public Task<UnfinishedRestore> ObserveAsync(UnfinishedOperation? unfinished, CancellationToken cancel)
    {
        UnfinishedRestore restore = UnfinishedRestore.Of(unfinished)
            ?? throw DeployException.PreconditionMissing(
                $"{Cluster} has no unfinished restore to abandon. Nothing was changed.",
                "To reverse a finished restore, run 'restore --time' with a time just before it started."
            );
        if (!restore.CanAbandon)
            throw DeployException.Failed(
                $"The restore of {Cluster} to {restore.Target.Text} cannot be abandoned: a member may already have accepted writes on "
                    + "restored data and archived its new timeline. Nothing was changed.",
                unfinished!.Remedy
            );
        return Task.FromResult(restore with { Stage = RestoreStage.Abandoning });
    }

    public IEnumerable<Step> Plan(UnfinishedRestore state)
    {
        SharedSteps shared = new(context);
        string title = $"revert {state.Member} and start all members";
        Step revert = new("revert", state.Member, title, Effect.DataAtRisk, cancel => RevertAsync(state, cancel));
        return automatic ? [revert] : [revert, shared.WaitForReplicas(), shared.WaitForPorts("The restore is abandoned")];
    }

    public IEnumerable<Confirmation> Confirmations(UnfinishedRestore state)
    {
        string warning =
            $"The restore of {Cluster} to {state.Target.Text} will be abandoned. The partly or fully restored copy on "
            + $"{state.Member} will be deleted, and all members will start with their previous data.";
        return automatic ? [] : [new(warning, Cluster, confirm)];
    }

    public Checkpoint Checkpoint(UnfinishedRestore state) => state.Checkpoint(Cluster);

    private async Task RevertAsync(UnfinishedRestore restore, CancellationToken cancel)
    {
        IReadOnlyList<DeployedMember> members = await MemberFence.MembersAsync(context, cancel);
        // If the first member is not fenced, its data was never touched or is already back.
        Task undo = members.Any(m => m.Name == restore.Member && m.IsFenced) ? MoveBackAsync() : Task.CompletedTask;
        await Task.WhenAny(undo);
        // The other members start even if the first member's host is lost.
        IEnumerable<DeployedMember> ready = members.Where(m => m.Name != restore.Member || undo.IsCompletedSuccessfully);
        await Task.WhenAll([undo, .. ready.Select(m => MemberFence.ReleaseAsync(context, [m], cancel))]);

        async Task MoveBackAsync()
        {
            await ServiceScale.EndedAsync(context, $"{Cluster}_{restore.Member}", cancel);
            await new MemberData(context).RunAsync(restore.Member, new Recovery.Undo(restore.Id), cancel);
        }
    }
}
