using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;

namespace HAPostgres.Client;

/// <summary>Runs a unit of work again after a failure that passes, on a new connection, for as long as a failover may last.</summary>
internal sealed class FailoverStrategy(ExecutionStrategyDependencies dependencies, HAPostgresDataSource database)
    : ExecutionStrategy(dependencies, int.MaxValue, TimeSpan.FromSeconds(1))
{
    private Retries _retries = database.NewRetries();

    protected override void OnFirstExecution()
    {
        base.OnFirstExecution();
        _retries = database.NewRetries();
    }

    /// <summary>By time and not by count.</summary>
    protected override TimeSpan? GetNextDelay(Exception lastException) => _retries.Next(lastException);

    protected override void OnRetry()
    {
        base.OnRetry();
        // The connection of before leads through one host, which may be the one that is lost.
        Dependencies.CurrentContext.Context.Database.SetDbConnection(database.Pool.CreateConnection(), contextOwnsConnection: true);
    }

    protected override bool ShouldRetryOn(Exception exception) => Failures.MayPass(exception);
}
