using System.Collections.Concurrent;
using System.Data;
using System.Text;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>A database of a cluster. Its connections and units of work wait for a failover to finish.</summary>
public sealed class HAPostgresDataSource : IAsyncDisposable, IDisposable
{
    private const int LongestName = 63;

    private readonly Endpoints _endpoints;
    private readonly Log _log;
    private readonly Outcomes _outcomes;
    private readonly Units _units;
    private readonly ConcurrentDictionary<string, HAPostgresDataSource> _tenants = new();
    private volatile bool _isDisposed;

    /// <param name="database">A database of the class that was generated for the cluster.</param>
    /// <param name="options">The settings that differ from the manifest in this environment, or null.</param>
    /// <param name="logger">Receives failovers and retries.</param>
    /// <param name="configure">Configures Npgsql's data sources, for example their type mappings. It is called once for each.</param>
    public HAPostgresDataSource(
        ClusterDatabase database,
        HAPostgresOptions? options = null,
        ILogger<HAPostgresDataSource>? logger = null,
        Action<NpgsqlDataSourceBuilder>? configure = null
    )
        : this(
            new Endpoints(database, options ?? new(), configure),
            new Log(logger ?? NullLogger<HAPostgresDataSource>.Instance, database.Cluster.Name),
            root: null
        ) { }

    private HAPostgresDataSource(Endpoints endpoints, Log log, HAPostgresDataSource? root)
    {
        (_endpoints, _log, Root) = (endpoints, log, root ?? this);
        (Pool, Leader, Replicas) = (endpoints.Pool(log), endpoints.Leader(log), endpoints.Replicas(log));
        Replicas.IsForReads = true;
        _outcomes = new(Pool, endpoints.MaxWait, endpoints.KeepsPreparedStatements, log);
        _units = new(Pool, _outcomes, endpoints.MaxWait, log);
    }

    public ClusterDatabase Database => _endpoints.Database;

    /// <summary>The leader through PgBouncer.</summary>
    public HostsDataSource Pool { get; }

    /// <summary>The leader without PgBouncer, for LISTEN, advisory locks and other session state.</summary>
    public HostsDataSource Leader { get; }

    /// <summary>The replicas, for reads that tolerate replication lag.</summary>
    public HostsDataSource Replicas { get; }

    /// <summary>The data source that owns this one, or this one if it was not returned by <see cref="ForDatabase"/>.</summary>
    private HAPostgresDataSource Root { get; }

    internal MigrationLimits MigrationLimits { get; init; } = new();

    /// <summary>
    /// Runs a transaction and commits it exactly once. After a temporary error the delegate runs again, so it must not have effects that a
    /// rollback does not undo, such as sending mail.
    /// </summary>
    /// <exception cref="CommitOutcomeUnknownException">The transaction may have committed.</exception>
    public Task<T> RunAsync<T>(Func<NpgsqlConnection, CancellationToken, Task<T>> work, CancellationToken cancellationToken = default) =>
        RunAsync(IsolationLevel.Unspecified, work, cancellationToken);

    /// <inheritdoc cref="RunAsync{T}(Func{NpgsqlConnection, CancellationToken, Task{T}}, CancellationToken)"/>
    public Task RunAsync(Func<NpgsqlConnection, CancellationToken, Task> work, CancellationToken cancellationToken = default) =>
        RunAsync(IsolationLevel.Unspecified, work, cancellationToken);

    /// <inheritdoc cref="RunAsync{T}(Func{NpgsqlConnection, CancellationToken, Task{T}}, CancellationToken)"/>
    public Task<T> RunAsync<T>(
        Func<NpgsqlConnection, NpgsqlTransaction, CancellationToken, Task<T>> work,
        CancellationToken cancellationToken = default
    ) => RunAsync(IsolationLevel.Unspecified, work, cancellationToken);

    /// <inheritdoc cref="RunAsync{T}(Func{NpgsqlConnection, CancellationToken, Task{T}}, CancellationToken)"/>
    public Task RunAsync(
        Func<NpgsqlConnection, NpgsqlTransaction, CancellationToken, Task> work,
        CancellationToken cancellationToken = default
    ) => RunAsync(IsolationLevel.Unspecified, work, cancellationToken);

    /// <inheritdoc cref="RunAsync{T}(Func{NpgsqlConnection, CancellationToken, Task{T}}, CancellationToken)"/>
    public Task<T> RunAsync<T>(
        IsolationLevel isolationLevel,
        Func<NpgsqlConnection, CancellationToken, Task<T>> work,
        CancellationToken cancellationToken = default
    ) => RunAsync(isolationLevel, (connection, _, cancel) => work(connection, cancel), cancellationToken);

    /// <inheritdoc cref="RunAsync{T}(Func{NpgsqlConnection, CancellationToken, Task{T}}, CancellationToken)"/>
    public Task RunAsync(
        IsolationLevel isolationLevel,
        Func<NpgsqlConnection, CancellationToken, Task> work,
        CancellationToken cancellationToken = default
    ) => RunAsync(isolationLevel, (connection, _, cancel) => work(connection, cancel), cancellationToken);

    /// <inheritdoc cref="RunAsync{T}(Func{NpgsqlConnection, CancellationToken, Task{T}}, CancellationToken)"/>
    public Task<T> RunAsync<T>(
        IsolationLevel isolationLevel,
        Func<NpgsqlConnection, NpgsqlTransaction, CancellationToken, Task<T>> work,
        CancellationToken cancellationToken = default
    ) => _units.InTransactionAsync(isolationLevel, readOnly: false, work, cancellationToken);

    /// <inheritdoc cref="RunAsync{T}(Func{NpgsqlConnection, CancellationToken, Task{T}}, CancellationToken)"/>
    public Task RunAsync(
        IsolationLevel isolationLevel,
        Func<NpgsqlConnection, NpgsqlTransaction, CancellationToken, Task> work,
        CancellationToken cancellationToken = default
    ) =>
        RunAsync<object?>(
            isolationLevel,
            async (connection, transaction, cancel) =>
            {
                await work(connection, transaction, cancel).ConfigureAwait(false);
                return null;
            },
            cancellationToken
        );

    /// <summary>Reads from the leader without a transaction. The delegate can run again, so it must not write.</summary>
    public Task<T> ReadAsync<T>(Func<NpgsqlConnection, CancellationToken, Task<T>> read, CancellationToken cancellationToken = default) =>
        _units.RetryAsync(read, cancellationToken);

    /// <summary>Reads from the leader in a read-only transaction. After a temporary error the delegate runs again.</summary>
    public Task<T> ReadAsync<T>(
        IsolationLevel isolationLevel,
        Func<NpgsqlConnection, CancellationToken, Task<T>> read,
        CancellationToken cancellationToken = default
    ) => _units.InTransactionAsync(isolationLevel, readOnly: true, (connection, _, cancel) => read(connection, cancel), cancellationToken);

    /// <summary>
    /// Returns whether the transaction of a <see cref="CommitOutcomeUnknownException"/> has committed. If it has not, it never will.
    /// </summary>
    /// <exception cref="CommitOutcomeUnknownException">No leader responded in time, or the token has expired.</exception>
    public Task<bool> ResolveAsync(Guid token, CancellationToken cancellationToken = default) =>
        _outcomes.ResolveAsync(token, async: true, cancellationToken);

    /// <summary>
    /// Returns the data source for another database of the cluster, with the same role and settings. The database need not be in the
    /// manifest. The result is cached and is disposed with this data source; disposing it directly has no effect.
    /// </summary>
    public HAPostgresDataSource ForDatabase(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ObjectDisposedException.ThrowIf(Root._isDisposed, this);
        // PostgreSQL truncates a longer name, which could select the database of another tenant.
        if (Encoding.UTF8.GetByteCount(name) > LongestName || name.Contains('\0', StringComparison.Ordinal))
            throw new ArgumentException($"A database name has at most {LongestName} bytes and no NUL character.", nameof(name));
        return Root._tenants.GetOrAdd(name, static (name, root) => new(root._endpoints.ForDatabase(name), root._log, root), Root);
    }

    /// <summary>Reloads Npgsql's type information for all hosts. Call it after creating a type or an extension.</summary>
    /// <exception cref="InvalidOperationException">The application has its own physical connection initializer.</exception>
    public async Task ReloadTypesAsync(CancellationToken cancellationToken = default)
    {
        if (!await TryReloadTypesAsync(async: true, cancellationToken).ConfigureAwait(false))
            throw new InvalidOperationException(Log.CannotReloadTypes);
    }

    /// <summary>Logs a warning if the types cannot be reloaded, because the caller's migration has succeeded.</summary>
    internal async Task ReloadTypesAsync(bool async, CancellationToken cancel)
    {
        if (!await TryReloadTypesAsync(async, cancel).ConfigureAwait(false))
            _log.TypesNotReloaded();
    }

    private async Task<bool> TryReloadTypesAsync(bool async, CancellationToken cancel)
    {
        using IDisposable unenlisted = Execution.WithoutAmbientTransaction();
        bool reloaded = true;
        foreach (HostsDataSource source in new[] { Pool, Leader, Replicas })
            reloaded &= await source.ReloadTypesAsync(async, cancel).ConfigureAwait(false);
        return reloaded;
    }

    /// <summary>Lets Npgsql validate the application's own connection string.</summary>
    internal void CheckConnectionString()
    {
        if (_endpoints.HasConnectionString)
            _ = Pool.DataSource;
    }

    internal Retries NewRetries() => new(_endpoints.MaxWait, _log);

    internal Log Log => _log;

    /// <inheritdoc cref="Outcomes.PrepareAsync"/>
    internal Task PrepareAsync(NpgsqlConnection connection, bool async, CancellationToken cancel) =>
        _outcomes.PrepareAsync(connection, async, cancel);

    /// <inheritdoc cref="Outcomes.CommitAsync"/>
    internal Task CommitAsync(NpgsqlConnection connection, int? commandTimeout, bool async) =>
        _outcomes.CommitAsync(connection, commandTimeout, async);

    /// <inheritdoc cref="Outcomes.ForgetAsync()"/>
    internal Task ForgetOutcomesAsync() => _outcomes.ForgetAsync();

    /// <summary>Runs one query on the leader, without retries.</summary>
    internal async Task AskAsync(CancellationToken cancel)
    {
        await using NpgsqlConnection connection = await Pool.OpenAsync(new(TimeSpan.Zero, _log), validates: false, async: true, cancel)
            .ConfigureAwait(false);
        await connection.ScalarAsync("SELECT 1", async: true, cancel).ConfigureAwait(false);
    }

    public void Dispose()
    {
        if (Root != this)
            return;
        _isDisposed = true;
        foreach (HAPostgresDataSource database in _tenants.Values.Prepend(this))
        {
            database.Pool.Dispose();
            database.Leader.Dispose();
            database.Replicas.Dispose();
        }
    }

    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }
}
