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
    private (Retries? Failover, MigrationRetries? Migration) _retries;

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
            return base.Execute(state, operation, verifySucceeded);
        }
        finally
        {
            (Current, _retries) = (outer, outerRetries);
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
            return await base.ExecuteAsync(state, operation, verifySucceeded, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            _retries = outerRetries;
        }
    }

    /// <summary>The limit is a time, not a number of attempts.</summary>
    protected override TimeSpan? GetNextDelay(Exception lastException)
    {
        if (!MigrationRetries.Covers(lastException))
            return (_retries.Failover ??= database.NewRetries()).Next(lastException);
        // The leader has responded, so a later failover gets its full time.
        _retries = (null, _retries.Migration ?? new(database.Log));
        return _retries.Migration.Next(lastException);
    }

    protected override bool ShouldRetryOn(Exception? exception) =>
        exception is not (null or RetryLimitExceededException) && (Failures.MayPass(exception) || MigrationRetries.Covers(exception));
}
