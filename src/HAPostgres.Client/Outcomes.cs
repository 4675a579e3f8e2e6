using System.Data;
using System.Runtime.ExceptionServices;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>
/// Commits transactions so that a lost response to COMMIT can be resolved. Each transaction inserts a row with its own token. To resolve
/// it, the client inserts a row with the same token that means "not committed". Only one of the two rows can exist, so the result is
/// final: a COMMIT that arrives later fails.
/// </summary>
/// <param name="pool">Opens the connections that resolve a commit.</param>
/// <param name="maxWait">The shortest timeout of a commit, and the limit for its resolution.</param>
/// <param name="prepares">Whether prepared statements outlive the use of a connection.</param>
/// <param name="log">Reports resolutions.</param>
internal sealed class Outcomes(HostsDataSource pool, TimeSpan maxWait, bool prepares, Log log)
{
    /// <summary>Always true. Makes sure that the transaction receives the warning about a canceled wait for a replica.</summary>
    private const string ShowsWarnings = """
        (pg_catalog.current_setting('client_min_messages') <> 'error'
          OR pg_catalog.set_config('client_min_messages', 'warning', true) IS NOT NULL)
        """;

    /// <summary>Always true. Makes the commit wait for a replica, so that a former leader cannot report an outcome.</summary>
    private const string Waits = $"""
        ({ShowsWarnings} AND (pg_catalog.current_setting('synchronous_commit') NOT IN ('off', 'local')
          OR pg_catalog.set_config('synchronous_commit', 'on', true) IS NOT NULL))
        """;

    private const string Insert = "INSERT INTO hapostgres.outcome (token, committed, at) VALUES";
    private const string Now = "pg_catalog.clock_timestamp()";
    private const string Write = $"{Insert} ($1, {ShowsWarnings}, {Now})";
    private const string Ask = $"{Insert} ($1, NOT {Waits}, {Now}) ON CONFLICT (token) DO UPDATE SET at = {Now} RETURNING committed";
    private const string AskExpired = $"UPDATE hapostgres.outcome SET at = {Now} WHERE token = $1 AND {Waits} RETURNING committed";

    private readonly OutcomeTable _table = new(log);
    private bool _prepares = prepares;

    private int Seconds => (int)Math.Ceiling(maxWait.TotalSeconds);

    /// <inheritdoc cref="OutcomeTable.EnsureAsync"/>
    public Task PrepareAsync(NpgsqlConnection connection, bool async, CancellationToken cancel) =>
        _table.EnsureAsync(connection, async, cancel);

    /// <summary>Commits the connection's transaction. If the response is lost, closes the connection and resolves the outcome.</summary>
    /// <param name="commandTimeout">The timeout in seconds that replaces the connection's, or null.</param>
    /// <exception cref="NpgsqlException">The transaction did not commit, and can be run again.</exception>
    /// <exception cref="PostgresException">PostgreSQL rejected the commit.</exception>
    /// <exception cref="CommitOutcomeUnknownException">The outcome could not be determined in time.</exception>
    public async Task CommitAsync(NpgsqlConnection connection, int? commandTimeout, bool async)
    {
        // The connection broke earlier, and the application caught the exception.
        if (connection.State != ConnectionState.Open)
            throw Failures.NotCommitted(null);
        Guid token = Guid.CreateVersion7();
        Exception? error = null;
        try
        {
            if (await SendAsync(connection, token, commandTimeout ?? connection.CommandTimeout, async).ConfigureAwait(false))
            {
                Attempt.NoteCommit();
                if (_table.TakesCleanup(connection))
                    CleanUp(Template(connection));
                return;
            }
        }
        catch (PostgresException e) when (Failures.RefusesCommit(e))
        {
            await ExplainAsync(connection, e, async).ConfigureAwait(false);
            throw;
        }
        catch (Exception e) when (e is not NpgsqlOperationInProgressException)
        {
            error = e;
        }
        await SettleAsync(connection, token, error, async).ConfigureAwait(false);
    }

    /// <returns>False if PostgreSQL stopped waiting for a replica, so that a failover can still lose the transaction.</returns>
    private async Task<bool> SendAsync(NpgsqlConnection connection, Guid token, int timeout, bool async)
    {
        using CanceledWait canceled = new(connection);
        using NpgsqlBatch batch = new(connection)
        {
            // A commit can wait for deferred triggers, and for a replica to return.
            Timeout = timeout == 0 || Seconds == 0 ? 0 : Math.Max(timeout, Seconds),
            BatchCommands =
            {
                new(Write) { Parameters = { Token.Parameter(token) } },
                new("COMMIT"),
            },
        };
        if (_prepares && pool.Owns(connection))
            await batch.PrepareAsync(async).ConfigureAwait(false);
        // The caller's cancellation token is not used: canceling a COMMIT only makes its outcome unknown.
        await batch.ExecuteAsync(async).ConfigureAwait(false);
        return !canceled.Occurred;
    }

    /// <summary>Throws a more useful exception if the outcome statement, not the application's transaction, caused the error.</summary>
    private async Task ExplainAsync(NpgsqlConnection connection, PostgresException error, bool async)
    {
        if (Failures.IsMissing(error) && error.MessageText.Contains("hapostgres", StringComparison.Ordinal))
        {
            _table.Invalidate();
            throw Failures.NotCommitted(error);
        }
        if (_prepares && error.SqlState is PostgresErrorCodes.InvalidSqlStatementName or PostgresErrorCodes.DuplicatePreparedStatement)
        {
            // The pooler does not track prepared statements, or the application has deallocated them.
            _prepares = false;
            throw Failures.NotCommitted(error);
        }
        // Npgsql's own Commit reports success for such a transaction, although PostgreSQL rolls it back.
        if (error.SqlState == PostgresErrorCodes.InFailedSqlTransaction)
            throw new PostgresException(
                "The transaction was rolled back, because one of its statements failed. To continue after an error, use a savepoint.",
                error.Severity,
                error.InvariantSeverity,
                error.SqlState
            );
        if (error.SqlState != PostgresErrorCodes.ReadOnlySqlTransaction)
            return;
        await Failures.InspectAsync(connection, error, async, rollsBack: true).ConfigureAwait(false);
        if (!Failures.MayPass(error))
            throw new InvalidOperationException(
                "The transaction is read-only, so it cannot record its commit in hapostgres.outcome. It was rolled back. "
                    + "Use ReadAsync(isolationLevel, ...) for a read-only transaction.",
                error
            );
    }

    private async Task SettleAsync(NpgsqlConnection connection, Guid token, Exception? error, bool async)
    {
        NpgsqlConnection? template = Template(connection);
        // The server responded to the cancel request, so the commit itself is too slow.
        bool isTooSlow = error is NpgsqlException { InnerException: TimeoutException } && connection.State == ConnectionState.Open;
        if (isTooSlow)
            Failures.MarkFinal(error!);
        try
        {
            // Resolving needs a connection, and every connection of the pool may be at this point.
            await connection.CloseAsync(async).ConfigureAwait(false);
        }
        catch (NpgsqlException)
        {
            // A connection that breaks while it closes is also released.
        }
        bool? committed = null;
        try
        {
            committed = await ResolveAsync(token, async, CancellationToken.None, template).ConfigureAwait(false);
        }
        finally
        {
            if (committed != false)
                Attempt.NoteCommit();
        }
        // For example, the error of a deferred trigger, which another attempt would repeat.
        if (
            committed == false
            && error is not null
            && (isTooSlow || error is PostgresException { InvariantSeverity: "ERROR" })
            && !Failures.MayPass(error)
        )
            ExceptionDispatchInfo.Throw(error);
        log.Resolved(token, committed.Value);
        if (committed == false)
            throw Failures.NotCommitted(error);
    }

    /// <summary>Returns whether the transaction has committed. If it has not, it never will.</summary>
    /// <param name="token">Identifies the transaction.</param>
    /// <param name="async">Whether to use asynchronous I/O.</param>
    /// <param name="cancel">Ends the wait.</param>
    /// <param name="template">A connection to the transaction's database, or null for the pool's database.</param>
    public async Task<bool> ResolveAsync(Guid token, bool async, CancellationToken cancel, NpgsqlConnection? template = null)
    {
        Retries retries = new(maxWait, log);
        while (true)
        {
            try
            {
                return await AskAsync(token, await OpenAsync(template, retries, async, cancel).ConfigureAwait(false), async, cancel)
                    .ConfigureAwait(false);
            }
            catch (Exception e) when (e is not CommitOutcomeUnknownException && !cancel.IsCancellationRequested)
            {
                bool isMissing = e is PostgresException asked && Failures.IsMissing(asked);
                if (isMissing)
                    _table.Invalidate();
                // Any other exception could make the application run the transaction again.
                if (!(isMissing || Failures.MayPass(e)) || retries.Next(e) is not { } pause)
                    throw new CommitOutcomeUnknownException(token, e);
                await Execution.DelayAsync(pause, async, cancel).ConfigureAwait(false);
            }
        }
    }

    private async Task<bool> AskAsync(Guid token, NpgsqlConnection opened, bool async, CancellationToken cancel)
    {
        using NpgsqlConnection connection = opened;
        using CanceledWait canceled = new(connection);
        using NpgsqlCommand command = new(Token.IsExpired(token) ? AskExpired : Ask, connection)
        {
            CommandTimeout = Seconds,
            Parameters = { Token.Parameter(token) },
        };
        object? committed;
        try
        {
            await _table.EnsureAsync(connection, async, cancel).ConfigureAwait(false);
            // A multiplexed connection receives notices only in a transaction.
            await using NpgsqlTransaction? bound = connection.Host is null
                ? await connection.BeginTransactionAsync(cancel).ConfigureAwait(false)
                : null;
            // This statement waits for a replica like every commit, which shows that the replica also has the earlier commit.
            committed = await command.ScalarAsync(async, cancel).ConfigureAwait(false);
            if (bound is not null)
                await bound.CommitAsync(cancel).ConfigureAwait(false);
        }
        catch (PostgresException e)
        {
            await Failures.InspectAsync(connection, e, async).ConfigureAwait(false);
            throw;
        }
        // If the row arrives before the commit, Npgsql returns it even if the connection then breaks because of a timeout.
        if (canceled.Occurred || connection.State != ConnectionState.Open)
            throw new NpgsqlException("No replica confirmed the commit", new TimeoutException("The wait for a replica ended early."));
        return committed as bool?
            ?? throw new CommitOutcomeUnknownException(
                token,
                new TimeoutException($"The token is older than {Token.Lifetime.TotalMinutes} minutes, and its row may have been deleted.")
            );
    }

    /// <summary>Deletes the expired rows in the pool's database.</summary>
    public Task ForgetAsync() => ForgetAsync(null);

    private void CleanUp(NpgsqlConnection? template) => Execution.InBackground(() => ForgetAsync(template));

    private Task ForgetAsync(NpgsqlConnection? template) =>
        _table.CleanUpAsync(() => OpenAsync(template, new(maxWait, log), async: true, CancellationToken.None));

    /// <summary>An application can give Entity Framework a connection to another database.</summary>
    private NpgsqlConnection? Template(NpgsqlConnection connection) => pool.Owns(connection) ? null : connection.Copy();

    /// <summary>The statement must run in autocommit mode, so the connection does not join an ambient transaction.</summary>
    private async Task<NpgsqlConnection> OpenAsync(NpgsqlConnection? template, Retries retries, bool async, CancellationToken cancel)
    {
        using IDisposable unenlisted = Execution.WithoutAmbientTransaction();
        return await pool.OpenAsync(retries, validates: false, async, cancel, template?.Copy()).ConfigureAwait(false);
    }

    /// <summary>Detects the warning "canceling wait for synchronous replication", which accompanies a successful COMMIT.</summary>
    private sealed class CanceledWait : IDisposable
    {
        private readonly NpgsqlConnection _connection;

        public CanceledWait(NpgsqlConnection connection)
        {
            _connection = connection;
            connection.Notice += Notice;
        }

        public bool Occurred { get; private set; }

        private void Notice(object sender, NpgsqlNoticeEventArgs e) => Occurred |= e.Notice.Routine == "SyncRepWaitForLSN";

        public void Dispose() => _connection.Notice -= Notice;
    }
}
