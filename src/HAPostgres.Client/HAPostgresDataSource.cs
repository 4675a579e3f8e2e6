using System.Data.Common;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>A database of a cluster. Work that it runs waits a failover out.</summary>
public sealed class HAPostgresDataSource : IAsyncDisposable, IDisposable
{
    private readonly TimeSpan _maxWait;
    private readonly Log _log;
    private readonly Outcomes _outcomes;

    /// <param name="database">Of the class that was generated for the cluster.</param>
    /// <param name="options">What differs from the manifest here; null where nothing does.</param>
    /// <param name="logger">Is told of failovers.</param>
    /// <param name="configure">Sets up Npgsql's data sources: mapped types, JSON, tracing.</param>
    public HAPostgresDataSource(
        ClusterDatabase database,
        HAPostgresOptions? options = null,
        ILogger<HAPostgresDataSource>? logger = null,
        Action<NpgsqlDataSourceBuilder>? configure = null
    )
    {
        Endpoints endpoints = new(database, options ?? new(), configure);
        Database = database;
        _maxWait = endpoints.MaxWait;
        _log = new(logger ?? NullLogger<HAPostgresDataSource>.Instance, database.Cluster.Name);
        Pool = endpoints.Pool(_log);
        Leader = endpoints.Leader(_log);
        Replicas = endpoints.Replicas(_log);
        _outcomes = new(Pool, _maxWait, _log);
    }

    public ClusterDatabase Database { get; }

    /// <summary>The connection pool, which leads to the leader.</summary>
    public HostsDataSource Pool { get; }

    /// <summary>The leader without a pool: for migrations, LISTEN, and what needs a session.</summary>
    public HostsDataSource Leader { get; }

    /// <summary>The replicas, for reading what may be a moment old.</summary>
    public HostsDataSource Replicas { get; }

    /// <summary>
    /// Runs a transaction until it has committed exactly once. After a failover the work runs again, so it must not do what a rollback does
    /// not undo, such as sending mail.
    /// </summary>
    /// <exception cref="CommitOutcomeUnknownException">It may have committed, and nobody could tell in time.</exception>
    public Task<T> RunAsync<T>(Func<NpgsqlConnection, CancellationToken, Task<T>> work, CancellationToken cancellationToken = default) =>
        AttemptAsync(
            async (connection, cancel) =>
            {
                await PrepareAsync(connection, cancel).ConfigureAwait(false);
                await using NpgsqlTransaction transaction = await connection.BeginTransactionAsync(cancel).ConfigureAwait(false);
                T done = await work(connection, cancel).ConfigureAwait(false);
                await CommitAsync(connection).ConfigureAwait(false);
                return done;
            },
            cancellationToken
        );

    /// <inheritdoc cref="RunAsync{T}"/>
    public Task RunAsync(Func<NpgsqlConnection, CancellationToken, Task> work, CancellationToken cancellationToken = default) =>
        RunAsync<object?>(
            async (connection, cancel) =>
            {
                await work(connection, cancel).ConfigureAwait(false);
                return null;
            },
            cancellationToken
        );

    /// <summary>Reads from the leader, and again when that is lost meanwhile.</summary>
    public Task<T> ReadAsync<T>(Func<NpgsqlConnection, CancellationToken, Task<T>> read, CancellationToken cancellationToken = default) =>
        AttemptAsync(read, cancellationToken);

    /// <summary>
    /// Whether the transaction of a <see cref="CommitOutcomeUnknownException"/> has committed; if it has not, it never will.
    /// </summary>
    public Task<bool> ResolveAsync(Guid token, CancellationToken cancellationToken = default) =>
        _outcomes.ResolveAsync(token, cancellationToken);

    internal Retries NewRetries() => new(_maxWait, _log);

    /// <inheritdoc cref="Log.Advise"/>
    internal void Advise(Exception error) => _log.Advise(error);

    /// <inheritdoc cref="Outcomes.PrepareAsync"/>
    internal Task PrepareAsync(NpgsqlConnection connection, CancellationToken cancel) => _outcomes.PrepareAsync(connection, cancel);

    /// <summary>Commits the transaction of a connection that was made by <see cref="Pool"/>.</summary>
    /// <inheritdoc cref="Outcomes.CommitAsync"/>
    internal Task CommitAsync(NpgsqlConnection connection) => _outcomes.CommitAsync(connection);

    /// <inheritdoc cref="Outcomes.ForgetAsync"/>
    internal Task ForgetOutcomesAsync() => _outcomes.ForgetAsync();

    /// <summary>Asks the leader for nothing, once.</summary>
    internal async Task AskAsync(CancellationToken cancel)
    {
        await using Session session = await Pool.OpenAsync(new(TimeSpan.Zero, _log), cancel).ConfigureAwait(false);
        await using NpgsqlCommand command = new("SELECT 1", session.Connection);
        await command.ExecuteScalarAsync(cancel).ConfigureAwait(false);
    }

    /// <summary>Repeats what can be repeated, until it is through or it is too late.</summary>
    private async Task<T> AttemptAsync<T>(Func<NpgsqlConnection, CancellationToken, Task<T>> attempt, CancellationToken cancel)
    {
        Retries retries = NewRetries();
        while (true)
        {
            Session session = await Pool.OpenAsync(retries, cancel).ConfigureAwait(false);
            await using (session.ConfigureAwait(false))
            {
                try
                {
                    return await attempt(session.Connection, cancel).ConfigureAwait(false);
                }
                catch (Exception e) when (!cancel.IsCancellationRequested && session.MayPass(e))
                {
                    await retries.WaitAsync(e, cancel).ConfigureAwait(false);
                }
                catch (PostgresException e)
                {
                    Advise(e);
                    throw;
                }
            }
        }
    }

    public void Dispose()
    {
        foreach (DbDataSource source in new[] { Pool, Leader, Replicas })
            source.Dispose();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (DbDataSource source in new[] { Pool, Leader, Replicas })
            await source.DisposeAsync().ConfigureAwait(false);
    }
}
