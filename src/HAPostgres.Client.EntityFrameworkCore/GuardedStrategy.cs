using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.EntityFrameworkCore.Storage;

namespace HAPostgres.Client;

/// <summary>
/// Lets a retrying strategy repeat an operation only if that is safe. The strategy is <see cref="DeferredStrategy"/> or one that the
/// application has configured. Inside a transaction, an operation runs once.
/// </summary>
internal sealed class GuardedStrategy(IExecutionStrategy inner, DbContext context) : IExecutionStrategy
{
    private bool? _isScoped;

    public static IExecutionStrategy Around(IExecutionStrategy strategy, ExecutionStrategyDependencies dependencies) =>
        // Aspire inspects the strategy without a context. RetriesOnFailure of an ExecutionStrategy is false while another one is running.
        dependencies.CurrentContext
            is not null
        && (strategy is ExecutionStrategy { MaxRetryCount: > 0 } || strategy.RetriesOnFailure)
            ? new GuardedStrategy(strategy, dependencies.CurrentContext.Context)
            : strategy;

    /// <summary>
    /// EF Core reads this when it initializes the context, and then buffers query results. It also rejects migrations in a transaction
    /// if it is true.
    /// </summary>
    public bool RetriesOnFailure => context.GetService<IRelationalConnection>().CurrentTransaction is null;

    public TResult Execute<TState, TResult>(
        TState state,
        Func<DbContext, TState, TResult> operation,
        Func<DbContext, TState, ExecutionResult<TResult>>? verifySucceeded
    )
    {
        Task<TResult> RunAsync(CancellationToken _) => Task.FromResult(operation(context, state));
        if (IsMigration(operation, out bool isMigrator))
            return MigrateAsync(RunAsync, isMigrator, async: false, CancellationToken.None).GetAwaiter().GetResult();
        if (Start() is not { } running)
            return OnceAsync(RunAsync, CancellationToken.None).GetAwaiter().GetResult();
        TResult Attempt(DbContext _, TState __) =>
            running.AttemptAsync(RunAsync, async: false, CancellationToken.None).GetAwaiter().GetResult();
        return running.LeavesRetriesToOuter ? Attempt(context, state) : inner.Execute(state, Attempt, verifySucceeded);
    }

    public Task<TResult> ExecuteAsync<TState, TResult>(
        TState state,
        Func<DbContext, TState, CancellationToken, Task<TResult>> operation,
        Func<DbContext, TState, CancellationToken, Task<ExecutionResult<TResult>>>? verifySucceeded,
        CancellationToken cancellationToken = default
    )
    {
        Task<TResult> RunAsync(CancellationToken cancel) => operation(context, state, cancel);
        if (IsMigration(operation, out bool isMigrator))
            return MigrateAsync(RunAsync, isMigrator, async: true, cancellationToken);
        if (Start() is not { } running)
            return OnceAsync(RunAsync, cancellationToken);
        Task<TResult> AttemptAsync(DbContext _, TState __, CancellationToken cancel) => running.AttemptAsync(RunAsync, async: true, cancel);
        return running.LeavesRetriesToOuter
            ? AttemptAsync(context, state, cancellationToken)
            : inner.ExecuteAsync(state, AttemptAsync, verifySucceeded, cancellationToken);
    }

    /// <param name="work">EF Core's delegate.</param>
    /// <param name="isMigrator">Whether EF Core has opened the connection in advance. Otherwise, the work is one list of commands.</param>
    /// <param name="async">Whether to use asynchronous I/O.</param>
    /// <param name="cancel">Ends the work.</param>
    private Task<T> MigrateAsync<T>(Func<CancellationToken, Task<T>> work, bool isMigrator, bool async, CancellationToken cancel)
    {
        var session = ContextSession.Of(context);
        if (session.Migration is { } running)
            return running.ApplyAsync(work, async, cancel);
        if (session.Connection.CurrentTransaction is not null)
            return OnceAsync(work, cancel);
        return new MigrationRun(session, ownsConnection: isMigrator ? session.WasClosedAtExists : session.IsClosed).RunAsync(
            inner,
            work,
            async,
            cancel
        );
    }

    private static bool IsMigration(Delegate operation, out bool isMigrator)
    {
        // Delegate.Method is slow, and a lambda's target is nested in the same class.
        Type? owner = operation.Target?.GetType() ?? operation.Method.DeclaringType;
        bool isMigration = owner?.Namespace?.StartsWith("Microsoft.EntityFrameworkCore.Migrations", StringComparison.Ordinal) == true;
        isMigrator = isMigration && typeof(IMigrator).IsAssignableFrom(owner!.DeclaringType ?? owner);
        return isMigration;
    }

    private Operation? Start()
    {
        var session = ContextSession.Of(context);
        if (session.HasTransaction || session.OpenMode == OpenMode.NoWait || session.Migration is not null)
            return null;
        // EF Core uses the scoped instance, and CreateExecutionStrategy returns another one.
        return (_isScoped ??= context.GetService<IExecutionStrategy>() == this)
            ? new(session, OperationKind.Single, new(reused: null))
            : new(session, OperationKind.Delegate, new(reused: context));
    }

    /// <summary>Runs an operation that cannot be retried.</summary>
    private static async Task<TResult> OnceAsync<TResult>(Func<CancellationToken, Task<TResult>> operation, CancellationToken cancel)
    {
        try
        {
            return await operation(cancel).ConfigureAwait(false);
        }
        catch (Exception e) when (MissingMapping.Explain(e) is { } explained)
        {
            throw explained;
        }
    }
}
