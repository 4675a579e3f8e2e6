using System.Data;
using System.Data.Common;
using System.Net.Sockets;
using System.Transactions;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>Connections to one port of the cluster. Opening a connection skips lost hosts and waits for a failover to finish.</summary>
public sealed class HostsDataSource : DbDataSource
{
    /// <summary>An open can be slow for another reason than a silent host, so its last attempt is not interrupted.</summary>
    private const int MostInterruptions = 5;

    /// <summary>Whether the running open calls <see cref="SendBeginAsync"/> itself, which need not block.</summary>
    private static readonly AsyncLocal<bool> s_sendsBegin = new();

    private readonly Endpoint _endpoint;
    private readonly Log _log;
    private readonly Lazy<Sources> _sources;
    private readonly TypeCaches _types = new();
    private readonly Sockets _sockets;
    private readonly StateChangeEventHandler _stateChanged;
    private volatile bool _isDisposed;
    private volatile bool _hasOpened;

    /// <summary>The socket of the connection that was opened last.</summary>
    private volatile Socket? _latest;

    /// <summary>The connection that was opened last, until it is closed.</summary>
    private volatile NpgsqlConnection? _latestOpen;

    /// <summary>Whether a connection or an open has failed since the last successful open.</summary>
    private volatile bool _hasFailed;

    private int _checks;

    internal HostsDataSource(Endpoint endpoint, Log log)
    {
        (_endpoint, _log, _stateChanged) = (endpoint, log, OnStateChange);
        _sockets = new(endpoint.SilenceTimeout, (host, port) => _sources!.Value.Leave(host, port), log);
        _sources = new(() => new(NewBuilder, _sockets));
    }

    /// <summary>
    /// Npgsql's data source with all hosts, for libraries that require one. It skips lost hosts, but does not wait for a failover. Do not
    /// dispose it.
    /// </summary>
    public NpgsqlDataSource DataSource => Sources.All;

    /// <summary>The connection string, without the password.</summary>
    public override string ConnectionString => DataSource.ConnectionString;

    internal bool IsForReads { get; set; }

    private Sources Sources
    {
        get
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            return _sources.Value;
        }
    }

    /// <inheritdoc cref="DbDataSource.OpenConnection"/>
    public new NpgsqlConnection OpenConnection() => OpenForCallerAsync(async: false, default).GetAwaiter().GetResult();

    /// <inheritdoc cref="DbDataSource.OpenConnectionAsync"/>
    public new ValueTask<NpgsqlConnection> OpenConnectionAsync(CancellationToken cancellationToken = default) =>
        new(OpenForCallerAsync(async: true, cancellationToken));

    protected override DbConnection OpenDbConnection() => OpenConnection();

    protected override async ValueTask<DbConnection> OpenDbConnectionAsync(CancellationToken cancellationToken = default) =>
        await OpenConnectionAsync(cancellationToken).ConfigureAwait(false);

    protected override DbCommand CreateDbCommand(string? commandText = null) => new SourceCommand(this, new(commandText));

    protected override DbBatch CreateDbBatch() => new SourceBatch(this);

    /// <summary>
    /// Returns a closed <see cref="NpgsqlConnection"/>. Npgsql cannot wait for a failover in <see cref="NpgsqlConnection.Open()"/>, so
    /// this method blocks until a host accepts a login, unless the previous connection is still alive.
    /// </summary>
    protected override DbConnection CreateDbConnection()
    {
        NoteUnobservedUse();
        if (!_hasFailed && _latest is { } socket && Sockets.IsAlive(socket, isInUse: _latestOpen is not null))
            return NewConnection();
        try
        {
            // If the pool is only empty, one caller checks. Otherwise, a burst of requests would block all threads of the thread pool.
            if (Interlocked.Increment(ref _checks) == 1 || _hasFailed || _latest is { Connected: true })
            {
                Sources.ForgetHostStates();
                using IDisposable unenlisted = Execution.WithoutAmbientTransaction();
                OpenConnection().Dispose();
            }
        }
        catch (NpgsqlException)
        {
            // The caller's Open() reports the error, as it does with Npgsql's data source.
        }
        finally
        {
            Interlocked.Decrement(ref _checks);
        }
        return NewConnection();
    }

    private Task<NpgsqlConnection> OpenForCallerAsync(bool async, CancellationToken cancel)
    {
        NoteUnobservedUse();
        return OpenAsync(NewRetries(), validates: true, async, cancel);
    }

    /// <summary>The client does not see the commits of a connection that it hands out, so a surrounding unit of work cannot be retried.</summary>
    private void NoteUnobservedUse()
    {
        if (!IsForReads)
            Attempt.NoteCommit();
    }

    /// <summary>Returns a closed connection without any I/O.</summary>
    internal NpgsqlConnection NewConnection() => Connect(Sources.WithSilentHostsLast);

    internal bool Owns(NpgsqlConnection connection) => Sources.Owns(connection);

    /// <summary>Opens the given connection, which may belong to another data source.</summary>
    internal Task OpenAsync(NpgsqlConnection connection, bool async, CancellationToken cancel) =>
        OpenAsync(NewRetries(), validates: true, async, cancel, connection);

    /// <param name="retries">Limits the wait.</param>
    /// <param name="validates">Whether to replace a pooled connection that the server has closed. A caller that retries need not.</param>
    /// <param name="async">Whether to use asynchronous I/O.</param>
    /// <param name="cancel">Ends the wait.</param>
    /// <param name="given">The connection to open, or null for a new one.</param>
    internal async Task<NpgsqlConnection> OpenAsync(
        Retries retries,
        bool validates,
        bool async,
        CancellationToken cancel,
        NpgsqlConnection? given = null
    )
    {
        int interruptions = 0;
        bool hasForgotten = false;
        if (!Sources.RestoresBegin && Transaction.Current is not null)
            s_sendsBegin.Value = true;
        while (true)
        {
            NpgsqlConnection connection = given ?? Connect(Sources.WithoutSilentHosts);
            using CancellationTokenSource? interrupt =
                interruptions < MostInterruptions && IsInterruptible(given, async)
                    ? CancellationTokenSource.CreateLinkedTokenSource(cancel)
                    : null;
            try
            {
                await OpenWatchedAsync(connection, interrupt, async, cancel).ConfigureAwait(false);
                // An enlisted connection cannot be replaced.
                if (validates && Transaction.Current is null && _sockets.Of(connection) is { } socket && !Sockets.IsQuiet(socket))
                    await connection.ScalarAsync("SELECT 1", async, cancel).ConfigureAwait(false);
            }
            catch (Exception e) when (e is OperationCanceledException or NpgsqlException && interrupt?.IsCancellationRequested == true)
            {
                await connection.CloseAsync(async).ConfigureAwait(false);
                cancel.ThrowIfCancellationRequested();
                (interruptions, hasForgotten) = (interruptions + 1, false);
                Sources.ForgetHostStates();
                continue;
            }
            catch (NpgsqlException e) when (!hasForgotten && Failures.IsEveryHostSkipped(e))
            {
                hasForgotten = true;
                Sources.ForgetHostStates();
                continue;
            }
            catch (NpgsqlException e)
            {
                hasForgotten = false;
                await connection.CloseAsync(async).ConfigureAwait(false);
                if (Owns(connection) && _endpoint.MissingSecret(e) is { } missing)
                    throw missing;
                if (!Failures.IsPoolExhausted(e))
                    _hasFailed = true;
                else if (!_endpoint.WaitsForFreeConnection)
                    Failures.MarkFinal(e);
                if (!Failures.MayPass(e))
                    throw;
                await retries.WaitAsync(e, async, cancel).ConfigureAwait(false);
                continue;
            }
            // A failure of this statement is not retried, because an enlisted connection cannot be replaced.
            if (CanLoseBegin(connection))
                await SendBeginAsync(connection, async, cancel).ConfigureAwait(false);
            return connection;
        }
    }

    /// <summary><see cref="Enlistments"/> does not observe another data source, or one with the application's logger factory.</summary>
    private bool CanLoseBegin(NpgsqlConnection connection) =>
        !(_sources.Value.RestoresBegin && Owns(connection))
        && Transaction.Current is not null
        && new NpgsqlConnectionStringBuilder(connection.ConnectionString).Enlist;

    /// <summary>Makes Npgsql send the BEGIN of the ambient transaction.</summary>
    private static async Task SendBeginAsync(NpgsqlConnection connection, bool async, CancellationToken cancel)
    {
        try
        {
            // SHOW does not take the transaction's snapshot.
            await connection.ScalarAsync("SHOW transaction_isolation", async, cancel).ConfigureAwait(false);
        }
        catch
        {
            await connection.CloseAsync(async).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Whether an attempt can be canceled, and the next one can use another host.</summary>
    private bool IsInterruptible(NpgsqlConnection? given, bool async) =>
        Sources.HasSeveralHosts
        && _endpoint.SilenceTimeout > TimeSpan.Zero
        // Only OpenAsync can be canceled. An application that configures Npgsql may have callbacks that support only Open.
        && (async || _endpoint.Configure is null)
        // These connections cannot change their data source, which starts with another host only if it balances the load.
        && ((given is null && Transaction.Current is null) || Sources.Balances(given));

    private async Task OpenWatchedAsync(
        NpgsqlConnection connection,
        CancellationTokenSource? interrupt,
        bool async,
        CancellationToken cancel
    )
    {
        Task? opening = async || interrupt is not null ? connection.OpenAsync(interrupt?.Token ?? cancel) : null;
        // An idle connection from the pool needs no timer.
        using SlowOpen? slow =
            opening?.IsCompleted != true && Sources.HasSeveralHosts ? new(Sources, connection.ConnectionString, interrupt) : null;
        if (opening is null)
            connection.Open();
        else if (async)
            await opening.ConfigureAwait(false);
        else
            opening.GetAwaiter().GetResult();
    }

    /// <returns>False if the application's own connection initializer prevents the reload.</returns>
    internal async Task<bool> ReloadTypesAsync(bool async, CancellationToken cancel)
    {
        if (_types.IsAttached)
        {
            await _types.ReloadAsync(async, cancel).ConfigureAwait(false);
        }
        else if (_hasOpened)
        {
            if (Sources.HasSeveralHosts)
                return false;
            using NpgsqlConnection connection = await OpenAsync(NewRetries(), validates: true, async, cancel).ConfigureAwait(false);
            await connection.ReloadTypesAsync(async).ConfigureAwait(false);
        }
        return true;
    }

    private Retries NewRetries() => new(_endpoint.MaxWait, _log);

    private NpgsqlDataSourceBuilder NewBuilder(ILoggerFactory logs)
    {
        NpgsqlDataSourceBuilder builder = _endpoint.Defaults().UseLoggerFactory(logs);
        _types.Attach(builder);
        _endpoint.Configure?.Invoke(builder);
        Sockets.KeepAlive(builder.ConnectionStringBuilder, _endpoint.SilenceTimeout);
        return builder;
    }

    /// <summary>The connections of an ambient transaction share a session only if they come from the same data source.</summary>
    private NpgsqlConnection Connect(NpgsqlDataSource preferred)
    {
        NpgsqlConnection connection = (preferred == DataSource || Transaction.Current is null ? preferred : DataSource).CreateConnection();
        connection.StateChange += _stateChanged;
        return connection;
    }

    private void OnStateChange(object sender, StateChangeEventArgs change)
    {
        var connection = (NpgsqlConnection)sender;
        if (change.CurrentState == ConnectionState.Open)
        {
            (_hasOpened, _hasFailed) = (true, false);
            _latestOpen = connection;
            if ((_latest = _sockets.Of(connection)) is { } socket)
                _sockets.Watch(socket, connection.Host!, connection.Port);
            if (CanLoseBegin(connection) && !s_sendsBegin.Value)
                SendBeginOrAbort(connection);
            return;
        }
        if (_latestOpen == connection)
            _latestOpen = null;
        if (connection.FullState != ConnectionState.Broken)
            return;
        _hasFailed = true;
        // A session ends with its replica, but Npgsql would skip the host. An application's own retry would then find no host.
        if (IsForReads)
            _sources.Value.ForgetHostStates();
    }

    /// <summary>If a handler of the open throws, Npgsql returns the session to the pool although it is enlisted.</summary>
    private static void SendBeginOrAbort(NpgsqlConnection connection)
    {
        try
        {
            SendBeginAsync(connection, async: false, CancellationToken.None).GetAwaiter().GetResult();
        }
        catch (NpgsqlException e)
        {
            Transaction.Current!.Rollback(e);
        }
    }

    protected override ValueTask DisposeAsyncCore()
    {
        Dispose(disposing: true);
        return base.DisposeAsyncCore();
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing && !_isDisposed)
        {
            _isDisposed = true;
            if (_sources.IsValueCreated)
                _sources.Value.Dispose();
        }
        base.Dispose(disposing);
    }
}
