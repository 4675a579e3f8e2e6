using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Workflows.DatabaseRestore;

/// <summary>Deletes the temporary data of an unfinished restore. It also succeeds without the leader or the private copy's host.</summary>
internal sealed class AbandonDatabaseRestore(CommandContext context, string database) : IWorkflow<DatabaseRestoreState>
{
    public OperationKind Kind => OperationKind.DatabaseRestore;

    public static Step DeletePrivateCopy(CommandContext context, string member) =>
        Delete(context, member, "the private copy", cancel =>
            new DatabaseJobs(context).OnDiskAsync(member, new DatabaseJobs.RemoveWorkspace(), cancel)
        );

    public static async Task RunSilentlyAsync(CommandContext context, DatabaseRestoreState state)
    {
        foreach (Step step in new AbandonDatabaseRestore(context, state.Database).Plan(state))
            await step.Run(CancellationToken.None);
    }

    public async Task<DatabaseRestoreState> ObserveAsync(UnfinishedOperation? unfinished, CancellationToken cancel)
    {
        if (DatabaseRestoreState.Of(unfinished) is not { } state || state.Database != database)
            throw DeployException.PreconditionMissing(
                $"No restore of the database {database} is unfinished. Nothing was changed.",
                "Run 'status' to list the unfinished operations."
            );
        if (state.Copy is null || state.IsPublished)
            return state;
        if ((await Observation.OfAsync(() => new DatabaseJobs(context).ListAsync(cancel), cancel)).IsSeen(out var live, out string? reason))
            return state with { IsPublished = live.Any(d => d.Oid == state.Copy && d.Name == state.Name) };
        context.Report.Warn(state.Name, $"it is unknown whether this database already has the restored data: {reason}");
        return state;
    }

    public IEnumerable<Step> Plan(DatabaseRestoreState state)
    {
        if (state.Source is null)
            yield break;
        // This step also waits for the job of a killed command.
        yield return DeletePrivateCopy(context, state.Source.Member);
        DatabaseJobs jobs = new(context);
        // Only its OID identifies a complete copy of release a732716b.
        DatabaseJobs.Drop drop = new(state.Copy is { } copy ? new() { [DatabaseJobs.Staging] = copy } : [], Staging: true);
        yield return Delete(context, DatabaseJobs.Staging, "the incomplete copy", cancel => jobs.OnLeaderAsync(drop, cancel), jobs.Warn);
    }

    public IEnumerable<Confirmation> Confirmations(DatabaseRestoreState state) => [];

    public Checkpoint Checkpoint(DatabaseRestoreState state) => state.Checkpoint();

    private static Step Delete<T>(
        CommandContext context,
        string subject,
        string what,
        Func<CancellationToken, Task<AgentResult<T>>> run,
        Action<T>? report = null
    ) => new("delete-copy", subject, $"delete {what}", Effect.Nothing, async cancel =>
        {
            if ((await Observation.OfAsync(async () => (await run(cancel)).Value, cancel)).IsSeen(out T? result, out string? reason))
                report?.Invoke(result);
            else
                context.Report.Warn(subject, $"{what} could not be deleted: {reason}. 'restore --discard' deletes it later");
        });
}
