using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Npgsql.EntityFrameworkCore.PostgreSQL;

namespace HAPostgres.Client;

/// <summary>Retries an operation after a transient failure, for as long as a failover may last.</summary>
/// <remarks>
/// Unlike other strategies, it also retries inside the delegate of another strategy. <see cref="GuardedStrategy"/> calls it only outside a
/// transaction, where repeating one operation is safer than repeating the whole delegate. Aspire accepts only this base class.
/// </remarks>
internal sealed class FailoverStrategy(ExecutionStrategyDependencies dependencies, HAPostgresDataSource database)
    : NpgsqlRetryingExecutionStrategy(dependencies, int.MaxValue, TimeSpan.FromSeconds(1), errorCodesToAdd: null)
{
    private static readonly Running s_running = new();

    private Retries? _retries;

    public override bool RetriesOnFailure => true;

    public override TResult Execute<TState, TResult>(
        TState state,
        Func<DbContext, TState, TResult> operation,
        Func<DbContext, TState, ExecutionResult<TResult>>? verifySucceeded
    )
    {
        (ExecutionStrategy? outer, var outerRetries) = (Current, _retries);
        (Current, _retries) = (null, default);
        try
        {
            return base.Execute(
                state,
                (context, s) =>
                {
                    Current = s_running;
                    return operation(context, s);
                },
                verifySucceeded
            );
        }
        finally
        {
            (Current, _retries) = (outer, outerRetries);
            ExceptionsEncountered.Clear();
        }
    }

    public override async Task<TResult> ExecuteAsync<TState, TResult>(
        TState state,
        Func<DbContext, TState, CancellationToken, Task<TResult>> operation,
        Func<DbContext, TState, CancellationToken, Task<ExecutionResult<TResult>>>? verifySucceeded,
        CancellationToken cancellationToken = default
    )
    {
        var outerRetries = _retries;
        (Current, _retries) = (null, default);
        try
        {
            return await base.ExecuteAsync(
                    state,
                    (context, s, cancel) =>
                    {
                        Current = s_running;
                        return operation(context, s, cancel);
                    },
                    verifySucceeded,
                    cancellationToken
                )
                .ConfigureAwait(false);
        }
        finally
        {
            _retries = outerRetries;
            ExceptionsEncountered.Clear();
        }
    }

    /// <summary>The limit is a time, not a number of attempts.</summary>
    protected override TimeSpan? GetNextDelay(Exception lastException) => (_retries ??= database.NewRetries()).Next(lastException);

    protected override bool ShouldRetryOn(Exception? exception) => IsTransient(exception);

    /// <summary>The callers have checked that there is no transaction. A failed first attempt may have left one.</summary>
    protected override void OnFirstExecution() => ExceptionsEncountered.Clear();

    /// <summary>The mark lasts until the calling asynchronous method returns.</summary>
    public static void MarkRunning() => Current = s_running;

    public static bool IsTransient(Exception? exception) =>
        exception is not (null or RetryLimitExceededException) && Failures.MayPass(exception);

    /// <summary>
    /// Tells other strategies that this one is running. A timer or a task that an operation starts keeps the current strategy, so that
    /// must not refer to the context.
    /// </summary>
    private sealed class Running() : ExecutionStrategy((ExecutionStrategyDependencies)null!, int.MaxValue, TimeSpan.Zero)
    {
        public override bool RetriesOnFailure => true;

        protected override bool ShouldRetryOn(Exception exception) => false;
    }
}
