using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace HAPostgres.Client;

/// <summary>
/// Makes <c>SaveChanges</c> use a transaction for a single statement, too. Without a transaction there is no token, and a lost response
/// cannot be resolved.
/// </summary>
internal sealed class SaveInterceptor : SaveChangesInterceptor
{
    public override InterceptionResult<int> SavingChanges(DbContextEventData eventData, InterceptionResult<int> result) =>
        SavingAsync(eventData.Context!, result, async: false).GetAwaiter().GetResult();

    public override ValueTask<InterceptionResult<int>> SavingChangesAsync(
        DbContextEventData eventData,
        InterceptionResult<int> result,
        CancellationToken cancellationToken = default
    ) => new(SavingAsync(eventData.Context!, result, async: true));

    /// <summary>EF Core does not call <c>SaveChangesFailed</c> for this exception.</summary>
    public override InterceptionResult ThrowingConcurrencyException(ConcurrencyExceptionEventData eventData, InterceptionResult result)
    {
        if (!result.IsSuppressed)
            RestoreBehavior(ContextSession.Of(eventData.Context!));
        return result;
    }

    public override ValueTask<InterceptionResult> ThrowingConcurrencyExceptionAsync(
        ConcurrencyExceptionEventData eventData,
        InterceptionResult result,
        CancellationToken cancellationToken = default
    ) => new(ThrowingConcurrencyException(eventData, result));

    public static void RestoreBehavior(ContextSession session)
    {
        if (session.ForcesTransaction && session.Context.Database.AutoTransactionBehavior == AutoTransactionBehavior.Always)
            session.Context.Database.AutoTransactionBehavior = AutoTransactionBehavior.WhenNeeded;
        session.ForcesTransaction = false;
    }

    private static async Task<InterceptionResult<int>> SavingAsync(DbContext context, InterceptionResult<int> result, bool async)
    {
        var session = ContextSession.Of(context);
        Operation.Current?.NoteUse(session, saves: true);
        if (Operation.Current is null && Attempt.Current is { } attempt && session.HasTransaction)
        {
            // HAPostgresDataSource.RunAsync does not restore a change tracker.
            DbContextId id = context.ContextId;
            attempt.NoteSave(context, () => ContextSession.HoldsChanges(context, id, hasSaved: true));
        }
        if (
            !result.HasResult
            && context.Database.AutoTransactionBehavior == AutoTransactionBehavior.WhenNeeded
            && !session.HasTransaction
            && !await session.HasForeignTransactionAsync(async).ConfigureAwait(false)
        )
        {
            session.ForcesTransaction = true;
            context.Database.AutoTransactionBehavior = AutoTransactionBehavior.Always;
        }
        return result;
    }
}

/// <summary>Restores the setting that <see cref="SaveInterceptor"/> changed.</summary>
internal sealed class SaveResultInterceptor : SaveChangesInterceptor
{
    public override int SavedChanges(SaveChangesCompletedEventData eventData, int result)
    {
        Restore(eventData);
        return result;
    }

    public override ValueTask<int> SavedChangesAsync(
        SaveChangesCompletedEventData eventData,
        int result,
        CancellationToken cancellationToken = default
    ) => new(SavedChanges(eventData, result));

    public override void SaveChangesFailed(DbContextErrorEventData eventData) => Restore(eventData);

    public override Task SaveChangesFailedAsync(DbContextErrorEventData eventData, CancellationToken cancellationToken = default)
    {
        Restore(eventData);
        return Task.CompletedTask;
    }

    public override void SaveChangesCanceled(DbContextEventData eventData) => Restore(eventData);

    public override Task SaveChangesCanceledAsync(DbContextEventData eventData, CancellationToken cancellationToken = default)
    {
        Restore(eventData);
        return Task.CompletedTask;
    }

    private static void Restore(DbContextEventData eventData)
    {
        var session = ContextSession.Of(eventData.Context!);
        // An interceptor may call SaveChanges inside the transaction of the outer call, which can still be retried.
        if (session.Connection.CurrentTransaction is null)
            SaveInterceptor.RestoreBehavior(session);
    }
}
