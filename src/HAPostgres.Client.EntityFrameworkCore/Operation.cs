using System.Collections.Concurrent;
using System.Data;
using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Npgsql;

namespace HAPostgres.Client;

internal enum OperationKind
{
    /// <summary>A query, <c>SaveChanges</c> or another single operation of EF Core, which cleans up the change tracker after a failure.</summary>
    Single,

    /// <summary>A migration of EF Core 9 or later, which opens the connection in advance and resumes after the last commit.</summary>
    Migration,

    /// <summary>A delegate of the application.</summary>
    Delegate,
}

/// <summary>The attempts of one operation. Before each repetition, it checks that nothing can be committed twice or lost.</summary>
internal sealed class Operation
{
    private static readonly AsyncLocal<Operation?> s_current = new();

    private readonly ContextSession _session;
    private readonly OperationKind _kind;
    private readonly Operation? _outer = Current;
    private readonly TrackerSnapshot? _snapshot;
    private readonly bool _wasOpen;

    /// <summary>The other contexts that the operation has used, with their lease from the pool, and whether they have saved.</summary>
    private ConcurrentDictionary<(DbContext Context, DbContextId Id), bool>? _others;
    private DbConnection? _tokenConnection;
    private Exception? _failure;
    private string? _refusal;
    private bool _hasQueried;
    private bool _repeatsQueries;
    private bool _hasClosed;
    private bool _hasBroken;

    public Operation(ContextSession session, OperationKind kind)
    {
        (_session, _kind) = (session, kind);
        _wasOpen = session.Connection.DbConnection.State == ConnectionState.Open;
        _repeatsQueries = _outer?._repeatsQueries == true;
        _snapshot = kind == OperationKind.Single ? null : new(session.Context);
    }

    public static Operation? Current => s_current.Value;

    /// <summary>The error with which the wait for a connection ended.</summary>
    public Exception? ExpiredWait { get; set; }

    /// <summary>Whether an outer operation may have opened the connection. Only its repetition can set up the session again.</summary>
    public bool LeavesRetriesToOuter =>
        _wasOpen && _outer?._session == _session && (_kind != OperationKind.Migration || _outer._kind == _kind);

    /// <summary>Whether an earlier attempt may have executed, outside a transaction, the query that the session is about to send.</summary>
    public bool RepeatsQueriesOf(ContextSession session) => _repeatsQueries && _kind == OperationKind.Single && _session == session;

    /// <summary>Records that a query may have been executed outside a transaction.</summary>
    public void NoteQuery()
    {
        _hasQueried = true;
        _outer?.NoteQuery();
    }

    public void NoteUse(ContextSession session, bool saves)
    {
        if (session != _session)
        {
            // A delegate may use several contexts concurrently.
            LazyInitializer
                .EnsureInitialized(ref _others, static () => new())
                .AddOrUpdate((session.Context, session.Context.ContextId), saves, (_, hasSaved) => hasSaved || saves);
        }
        _outer?.NoteUse(session, saves);
    }

    /// <summary>Records that EF Core has started a transaction that will be committed with a token.</summary>
    public void NoteTransaction(DbConnection connection)
    {
        _tokenConnection = connection;
        _outer?.NoteTransaction(connection);
    }

    /// <summary>Records a command in a transaction that was passed to <c>UseTransaction</c>. The application may commit it unobserved.</summary>
    public void NoteBorrowedTransaction(DbConnection? connection)
    {
        if (connection != _tokenConnection)
            Refuse("it uses a transaction that was started without EF Core, and may have committed. Use RunAsync or BeginTransaction");
    }

    public void Refuse(string reason)
    {
        _refusal ??= reason;
        _outer?.Refuse(reason);
    }

    public async Task<T> AttemptAsync<T>(Func<CancellationToken, Task<T>> operation, bool async, CancellationToken cancel)
    {
        if (_failure is not null)
            await PrepareRetryAsync(_failure, async).ConfigureAwait(false);
        s_current.Value = this;
        DbConnection connection = _session.Connection.DbConnection;
        using var attempt = Attempt.Begin();
        using IDisposable? recording = _snapshot?.Record();
        _hasBroken = false;
        connection.StateChange += OnStateChange;
        try
        {
            return await operation(cancel).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            if (attempt.HasCommitted && _kind != OperationKind.Migration)
                _refusal ??= "a part of it has been or may have been committed. Use RunAsync to commit all of its steps in one transaction";
            await InspectAsync(connection, e, async).ConfigureAwait(false);
            _failure = e;
            throw;
        }
        finally
        {
            connection.StateChange -= OnStateChange;
            // The results are buffered, so the read-only transaction around a repeated query can end before they are read.
            if (_repeatsQueries)
                await _session.EndCommandTransactionAsync(async).ConfigureAwait(false);
        }
    }

    private async Task InspectAsync(DbConnection connection, Exception error, bool async)
    {
        if (_repeatsQueries)
            await _session.EndCommandTransactionAsync(async).ConfigureAwait(false);
        await _session.InspectFailureAsync(connection, async).ConfigureAwait(false);
        Exception cause = ExecutionStrategy.CallOnWrappedException(error, static e => e);
        if (cause == ExpiredWait)
            throw new RetryLimitExceededException("No connection to the cluster could be opened in time.", error);
        // A command that timed out on a healthy connection would time out again. No interceptor sees a timeout while rows are read.
        if (cause is NpgsqlException { InnerException: TimeoutException } && !_hasBroken && _others is null)
            throw NotRetried("a command timed out", error);
        if (
            _repeatsQueries
            && _kind == OperationKind.Single
            && error is PostgresException { SqlState: PostgresErrorCodes.ReadOnlySqlTransaction }
            && !Failures.MayPass(error)
        )
        {
            throw NotRetried(
                "a query in it writes, and may already have been committed. Run queries that write inside RunAsync",
                _failure ?? error
            );
        }
    }

    private async Task PrepareRetryAsync(Exception failure, bool async)
    {
        if (_refusal is not null)
            throw NotRetried(_refusal, failure);
        if (_wasOpen && _kind != OperationKind.Migration)
        {
            if (_hasClosed || _session.Connection.DbConnection.State != ConnectionState.Open)
                throw NotRetried(
                    "its connection was already open, and was lost with its session state. If you opened it, open it again and set up the "
                        + "session. If an unfinished or split query held it open, run that query inside ReadAsync or RunAsync",
                    failure
                );
            if (await _session.HasForeignTransactionAsync(async).ConfigureAwait(false))
                throw NotRetried("its connection has a transaction that was started without EF Core. Pass that to UseTransaction", failure);
        }
        if (_others?.Any(static other => ContextSession.HoldsChanges(other.Key.Context, other.Key.Id, hasSaved: other.Value)) == true)
            throw NotRetried(
                "it changed another DbContext that is still in use. Create and dispose that context inside the delegate",
                failure
            );
        if (_snapshot?.TryRestore() == false)
            throw NotRetried(
                "the change tracker could not be restored. Use a new DbContext, and load the entities inside the delegate",
                failure
            );
        _others = null;
        _repeatsQueries |= _hasQueried;
    }

    private static InvalidOperationException NotRetried(string reason, Exception failure)
    {
        InvalidOperationException error = new($"The operation failed and was not retried, because {reason}.", failure);
        Failures.MarkFinal(error);
        return error;
    }

    private void OnStateChange(object sender, StateChangeEventArgs e)
    {
        _hasClosed |= e.CurrentState == ConnectionState.Closed;
        _hasBroken |= sender is NpgsqlConnection { FullState: ConnectionState.Broken };
    }
}
