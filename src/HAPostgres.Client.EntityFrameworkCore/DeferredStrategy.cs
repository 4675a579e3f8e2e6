using System.Runtime.ExceptionServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;

namespace HAPostgres.Client;

/// <summary>
/// Runs the first attempt of an asynchronous operation directly, and passes its failure to a <see cref="FailoverStrategy"/>. Creating and
/// calling a strategy of EF Core costs several percent of a short query.
/// </summary>
internal sealed class DeferredStrategy(ExecutionStrategyDependencies dependencies, HAPostgresDataSource database) : IExecutionStrategy
{
    public bool RetriesOnFailure => true;

    private FailoverStrategy Retrying => field ??= new(dependencies, database);

    public TResult Execute<TState, TResult>(
        TState state,
        Func<DbContext, TState, TResult> operation,
        Func<DbContext, TState, ExecutionResult<TResult>>? verifySucceeded
    ) => Retrying.Execute(state, operation, verifySucceeded);

    public async Task<TResult> ExecuteAsync<TState, TResult>(
        TState state,
        Func<DbContext, TState, CancellationToken, Task<TResult>> operation,
        Func<DbContext, TState, CancellationToken, Task<ExecutionResult<TResult>>>? verifySucceeded,
        CancellationToken cancellationToken = default
    )
    {
        cancellationToken.ThrowIfCancellationRequested();
        FailoverStrategy.MarkRunning();
        try
        {
            // As in EF Core's strategies, a retry starts in the caller's synchronization context.
            return await operation(dependencies.CurrentContext.Context, state, cancellationToken).ConfigureAwait(true);
        }
        catch (Exception e) when (ExecutionStrategy.CallOnWrappedException(e, FailoverStrategy.IsTransient))
        {
            return await Retrying
                .ExecuteAsync(state, StartingWith(ExceptionDispatchInfo.Capture(e), operation), verifySucceeded, cancellationToken)
                .ConfigureAwait(false);
        }
    }

    private static Func<DbContext, TState, CancellationToken, Task<TResult>> StartingWith<TState, TResult>(
        ExceptionDispatchInfo? failure,
        Func<DbContext, TState, CancellationToken, Task<TResult>> operation
    ) =>
        (context, state, cancel) =>
        {
            Interlocked.Exchange(ref failure, null)?.Throw();
            return operation(context, state, cancel);
        };
}
