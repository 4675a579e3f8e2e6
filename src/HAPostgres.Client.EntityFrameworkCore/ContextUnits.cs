using System.Data;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace HAPostgres.Client;

/// <summary>Repeats the attempts of <c>RunAsync</c> and <c>ReadAsync</c>.</summary>
/// <remarks>Applications test their code with other providers, such as SQLite. A context of such a provider has no session.</remarks>
internal static class ContextUnits
{
    /// <summary>All attempts use the same context.</summary>
    public static async Task<T> RunAsync<T>(
        DbContext context,
        IsolationLevel level,
        bool readOnly,
        Func<CancellationToken, Task<T>> work,
        CancellationToken cancel
    )
    {
        ContextSession? session = ContextSession.Find(context);
        if (Joins(context, session, level))
            return await work(cancel).ConfigureAwait(false);
        RetryGuard guard = new(reused: context);
        Operation? operation = session is null ? null : new(session, OperationKind.Unit, guard);
        Task<T> NextAsync(CancellationToken token) => AttemptAsync(context, operation, guard, level, readOnly, work, token);
        return await (
            operation?.LeavesRetriesToOuter == true ? NextAsync(cancel) : StrategyOf(context, session).ExecuteAsync(NextAsync, cancel)
        ).ConfigureAwait(false);
    }

    /// <summary>Each attempt uses a new context.</summary>
    public static async Task<T> RunAsync<TContext, T>(
        IDbContextFactory<TContext> contexts,
        IsolationLevel level,
        bool readOnly,
        Func<TContext, CancellationToken, Task<T>> work,
        CancellationToken cancel
    )
        where TContext : DbContext
    {
        RetryGuard guard = new(reused: null);
        TContext? unused = await contexts.CreateDbContextAsync(cancel).ConfigureAwait(false);
        try
        {
            ContextSession? session = ContextSession.Find(unused);
            return await (
                Joins(unused, session, level) ? work(unused, cancel) : StrategyOf(unused, session).ExecuteAsync(NextAsync, cancel)
            ).ConfigureAwait(false);
        }
        finally
        {
            if (unused is not null)
                await unused.DisposeAsync().ConfigureAwait(false);
        }

        async Task<T> NextAsync(CancellationToken token)
        {
            (TContext context, unused) = (unused ?? await contexts.CreateDbContextAsync(token).ConfigureAwait(false), null);
            await using (context.ConfigureAwait(false))
            {
                Operation? operation = ContextSession.Find(context) is { } session ? new(session, OperationKind.Unit, guard) : null;
                return await AttemptAsync(context, operation, guard, level, readOnly, t => work(context, t), token).ConfigureAwait(false);
            }
        }
    }

    private static bool Joins(DbContext context, ContextSession? session, IsolationLevel level) =>
        session is null ? context.Database.CurrentTransaction is not null : ContextUnit.Joins(session, level);

    private static IExecutionStrategy StrategyOf(DbContext context, ContextSession? session) =>
        session is null
            ? context.Database.CreateExecutionStrategy()
            : new DeferredStrategy(context.GetService<ExecutionStrategyDependencies>(), session.Database);

    private static Task<T> AttemptAsync<T>(
        DbContext context,
        Operation? operation,
        RetryGuard guard,
        IsolationLevel level,
        bool readOnly,
        Func<CancellationToken, Task<T>> work,
        CancellationToken cancel
    )
    {
        Task<T> GuardedAsync(CancellationToken token) => guard.RunAsync(context, work, token);
        return operation is null
            ? WithOtherProviderAsync()
            : operation.AttemptAsync(
                token => ContextUnit.RunAsync(ContextSession.Of(context), level, readOnly, GuardedAsync, token),
                async: true,
                cancel
            );

        async Task<T> WithOtherProviderAsync()
        {
            guard.PrepareAttempt();
            IDbContextTransaction transaction = await context.Database.BeginTransactionAsync(level, cancel).ConfigureAwait(false);
            await using (transaction.ConfigureAwait(false))
            {
                T result = await GuardedAsync(cancel).ConfigureAwait(false);
                await transaction.CommitAsync(cancel).ConfigureAwait(false);
                return result;
            }
        }
    }
}
