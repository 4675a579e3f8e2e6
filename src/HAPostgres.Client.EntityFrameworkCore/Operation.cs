using System.Data;
using System.Data.Common;
using Microsoft.EntityFrameworkCore.Storage;
using Npgsql;

namespace HAPostgres.Client;

internal enum OperationKind
{
    /// <summary>A query, <c>SaveChanges</c> or another single operation of EF Core, which cleans up the change tracker after a failure.</summary>
    Single,

    /// <summary>A delegate that the application has passed to an execution strategy.</summary>
    Delegate,

    /// <summary>A delegate of <c>RunAsync</c> or <c>ReadAsync</c>, which runs in one transaction.</summary>
    Unit,
}

/// <summary>The attempts of one operation on one context. It reports what they do to a <see cref="RetryGuard"/>.</summary>
internal sealed class Operation
{
    private readonly ContextSession _session;
    private readonly OperationKind _kind;
    private readonly Operation? _outer = Current;
    private readonly RetryGuard _guard;
    private readonly bool _wasOpen;
    private DbConnection? _tokenConnection;
    private bool _hasFailed;
    private bool _hasClosed;

    public Operation(ContextSession session, OperationKind kind, RetryGuard guard)
    {
        (_session, _kind, _guard) = (session, kind, guard);
        _wasOpen = session.Connection.DbConnection.State == ConnectionState.Open;
        guard.RepeatsQueries |= _outer?._guard.RepeatsQueries == true;
    }

    public static Operation? Current => (Operation?)Attempt.Current?.InnermostOwner;

    public OperationKind Kind => _kind;

    /// <summary>The error with which the wait for a connection ended.</summary>
    public Exception? ExpiredWait { get; set; }

    /// <summary>Whether an outer operation may have opened the connection. Only its repetition can set up the session again.</summary>
    public bool LeavesRetriesToOuter => _wasOpen && _outer?._session == _session;

    /// <summary>Whether an earlier attempt may have executed, outside a transaction, the query that the session is about to send.</summary>
    public bool RepeatsQueriesOf(ContextSession session) => _guard.RepeatsQueries && _kind == OperationKind.Single && _session == session;

    /// <summary>Records that a query may have been executed outside a transaction.</summary>
    public void NoteQuery()
    {
        _guard.HasQueried = true;
        _outer?.NoteQuery();
    }

    public void NoteUse(ContextSession session, bool saves)
    {
        if (session != _session)
            _guard.NoteOtherContext(session.Context, saves);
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
            Refuse(
                "it uses a transaction that was started without EF Core",
                "Use IDbContextFactory<TContext>.RunAsync or BeginTransaction"
            );
    }

    /// <summary>Records that this operation and the outer ones may have committed.</summary>
    private void Refuse(string reason, string advice)
    {
        _guard.NoteCommit(reason, advice);
        _outer?.Refuse(reason, advice);
    }

    /// <inheritdoc cref="RetryGuard.ThrowIfRefused"/>
    public void ThrowIfRefused()
    {
        _guard.ThrowIfRefused();
        _outer?.ThrowIfRefused();
    }

    public async Task<T> AttemptAsync<T>(Func<CancellationToken, Task<T>> operation, bool async, CancellationToken cancel)
    {
        if (_hasFailed && _wasOpen)
            await CheckSessionAsync(async).ConfigureAwait(false);
        _guard.PrepareAttempt();
        DbConnection connection = _session.Connection.DbConnection;
        // The attempt stops being current when this asynchronous method returns.
        var attempt = Attempt.Begin();
        attempt.Owner = this;
        DirectUse use = _session.DirectUse;
        (int closes, int breaks) = (use.Closes, use.Breaks);
        // The application's own connection can outlive many contexts, so it is observed only during an attempt.
        bool subscribes = connection != use.Observed;
        if (subscribes)
            connection.StateChange += use.OnStateChange;
        try
        {
            if (_wasOpen && _kind == OperationKind.Delegate)
                _session.DirectUse.Note();
            T result = await (
                _kind == OperationKind.Delegate ? _guard.RunAsync(_session.Context, operation, cancel) : operation(cancel)
            ).ConfigureAwait(false);
            if (_outer is not null && !_wasOpen && _kind == OperationKind.Single && connection.State == ConnectionState.Open)
                _session.DirectUse.NoteLeftOpen(byQuery: _guard.HasQueried || _session.CommandTransaction is not null);
            // The results are buffered. A rollback would discard the effect of a function that is wrongly declared as stable.
            if (_guard.RepeatsQueries && _session.CommandTransaction is { } readOnly)
                await readOnly.CommitAsync(async).ConfigureAwait(false);
            return result;
        }
        catch (Exception e)
        {
            if (attempt.HasCommitted)
                _guard.NoteCommit("it committed a step, or had an open connection outside a transaction");
            (_guard.Failure, _hasFailed) = (e, true);
            await InspectAsync(connection, e, breaks, async).ConfigureAwait(false);
            throw;
        }
        finally
        {
            if (subscribes)
                connection.StateChange -= use.OnStateChange;
            _hasClosed |= use.Closes != closes;
            attempt.Owner = null;
            if (_guard.RepeatsQueries)
                await _session.EndCommandTransactionAsync(async).ConfigureAwait(false);
        }
    }

    public InvalidOperationException QueryHasEffects() =>
        NotRetried(
            "a query in it writes, or calls a volatile function",
            "Run that query inside IDbContextFactory<TContext>.RunAsync. If the function only reads, declare it as STABLE"
        );

    private async Task InspectAsync(DbConnection connection, Exception error, int earlierBreaks, bool async)
    {
        if (_guard.RepeatsQueries)
            await _session.EndCommandTransactionAsync(async).ConfigureAwait(false);
        await _session.InspectFailureAsync(connection, async).ConfigureAwait(false);
        if (MissingMapping.Explain(error) is { } explained)
            throw explained;
        Exception cause = ExecutionStrategy.CallOnWrappedException(error, static e => e);
        if (cause == ExpiredWait)
            throw new RetryLimitExceededException("No connection to the cluster could be opened in time.", error);
        // A command that timed out on a healthy connection would time out again. No interceptor sees a timeout while rows are read.
        bool hasBroken = _session.DirectUse.Breaks != earlierBreaks;
        if (cause is NpgsqlException { InnerException: TimeoutException } && !hasBroken && !_guard.UsesOtherContexts)
            throw NotRetried("a command timed out", "If the command needs more time, increase the command timeout");
        if (
            _guard.RepeatsQueries
            && _kind == OperationKind.Single
            && error is PostgresException { SqlState: PostgresErrorCodes.ReadOnlySqlTransaction }
            && !Failures.MayPass(error)
        )
            throw QueryHasEffects();
    }

    private async Task CheckSessionAsync(bool async)
    {
        if (_hasClosed || _session.Connection.DbConnection.State != ConnectionState.Open)
            throw NotRetried(
                "its connection was already open, and was lost with its session state",
                "If you opened the connection, open it again and set up the session. If an unfinished or split query held it open, "
                    + "run that query inside IDbContextFactory<TContext>.RunAsync or ReadAsync"
            );
        if (await _session.HasForeignTransactionAsync(async).ConfigureAwait(false))
            throw NotRetried(
                "its connection has a transaction that was started without EF Core",
                "Pass that transaction to UseTransaction"
            );
    }

    private InvalidOperationException NotRetried(string reason, string advice) =>
        _guard.NotRetried(reason, advice, mayHaveCommitted: _guard.HasQueried || _guard.RepeatsQueries);
}
