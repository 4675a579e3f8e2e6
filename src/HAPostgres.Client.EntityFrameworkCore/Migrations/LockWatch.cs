using System.Diagnostics;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>
/// Observes a running statement of a migration from another connection, and finds the sessions that block it. A statement that exceeds
/// the command timeout of plain EF Core continues only while it is seen not to wait for a lock.
/// </summary>
internal sealed class LockWatch : IDisposable
{
    /// <summary>
    /// A pooler hides the process ID, so the statement is also found by its text. A concurrent index build waits for virtual transaction
    /// IDs, and no query queues behind that wait.
    /// </summary>
    private const string Blockers = """
        SELECT pg_catalog.array_to_string(ARRAY(
            SELECT CASE WHEN pid = 0 THEN 'a prepared transaction'
              ELSE pg_catalog.concat('process ', pid, ' of role ' || b.usename, ' (' || nullif(b.application_name, '') || ')') END
            FROM pg_catalog.unnest(pg_catalog.pg_blocking_pids(a.pid)) pid LEFT JOIN pg_catalog.pg_stat_activity b USING (pid)
            WHERE a.wait_event <> 'virtualxid' LIMIT 5
          ), ', ')
        FROM pg_catalog.pg_stat_activity a
        WHERE a.datname = pg_catalog.current_database() AND a.state = 'active' AND a.usename = session_user
          AND (a.pid = $1 OR pg_catalog.strpos($2, nullif(pg_catalog.btrim(a.query), '')) > 0)
        ORDER BY a.pid = $1 DESC, 1 DESC LIMIT 1
        """;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(0.5);

    private readonly Stopwatch _running = Stopwatch.StartNew();
    private readonly CancellationTokenSource _end = new();
    private NpgsqlCommand? _command;
    private volatile string? _blockers;
    private volatile bool _hasCanceled;

    /// <summary>When the statement was last seen to work, and when it was last seen to wait.</summary>
    private (TimeSpan Working, TimeSpan Waiting) _seen;

    /// <param name="session">The session of the context that migrates.</param>
    /// <param name="command">The statement, which is about to be sent.</param>
    /// <param name="limit">The timeout of plain EF Core; null if the command has its own.</param>
    /// <param name="hasLockTimeout">Whether the server ends a wait even if it cannot be observed.</param>
    public LockWatch(ContextSession session, NpgsqlCommand command, TimeSpan? limit, bool hasLockTimeout)
    {
        _command = command;
        NpgsqlConnection own = command.Connection!;
        object[] statement = [own.Host is null ? 0 : own.ProcessID, command.CommandText];
        CancellationToken end = _end.Token;
        Start(s_interval, () => ObserveAsync(own.Copy, statement, end));
        // The queries that wait behind the statement may occupy the whole pool.
        if (session.UsesDataSource && own == session.Connection.DbConnection)
            Start(2 * s_interval, () => ObserveAsync(session.Database.Leader.NewConnection, statement, end));
        if (limit is { } plain)
            Start(plain, () => EnforceAsync(plain, hasLockTimeout, end));

        void Start(TimeSpan delay, Func<Task> work) =>
            Execution.InBackground(async () =>
            {
                await Task.Delay(delay, end).ConfigureAwait(false);
                await work().ConfigureAwait(false);
            });
    }

    public static string Describe(LockWatch? watch) => watch?._blockers ?? "a session that could not be identified";

    public static string Explain(LockWatch? watch) =>
        $"A statement did not get a lock, because it was blocked by {Describe(watch)}. Wait until that transaction has ended, or end it "
        + "with pg_terminate_backend.";

    /// <summary>Ends the observation of a statement that has failed, and replaces a timeout with one that names its cause.</summary>
    /// <param name="error">Null if the statement was canceled.</param>
    public void Failed(Exception? error)
    {
        bool timedOut =
            error is NpgsqlException { InnerException: TimeoutException }
            && _command?.Connection?.State == System.Data.ConnectionState.Open;
        bool wasCanceled =
            _hasCanceled
            && _command is not null
            && error is null or OperationCanceledException or PostgresException { SqlState: PostgresErrorCodes.QueryCanceled };
        Dispose();
        if (!wasCanceled && !(timedOut && _blockers is not null))
            return;
        string message = _blockers is null
            ? "A statement timed out, and no second connection could check whether it was blocked. "
                + "If it needs more time, set a command timeout."
            : Explain(this);
        NpgsqlException timeout = new(message, error?.InnerException as TimeoutException ?? new());
        Failures.MarkFinal(timeout);
        throw timeout;
    }

    public void Dispose()
    {
        lock (_running)
        {
            if (_command is null)
                return;
            _command = null;
        }
        _end.Cancel();
        _end.Dispose();
    }

    private async Task ObserveAsync(Func<NpgsqlConnection> connect, object[] statement, CancellationToken end)
    {
        while (true)
        {
            try
            {
                await using NpgsqlConnection connection = connect();
                await connection.OpenAsync(end).ConfigureAwait(false);
                await using NpgsqlCommand query = new(Blockers, connection);
                foreach (object value in statement)
                    query.Parameters.AddWithValue(value);
                // Canceling a query would block the migration's thread while the request is sent.
                if (await query.ExecuteScalarAsync(CancellationToken.None).ConfigureAwait(false) is string blockers)
                    Note(blockers);
            }
            catch (Exception)
            {
                // The state remains unknown, and the error of the migration says so.
            }
            await Task.Delay(s_interval, end).ConfigureAwait(false);
        }
    }

    private void Note(string blockers)
    {
        lock (_running)
        {
            if (_command is not null && !_hasCanceled)
                (_blockers, _seen) = blockers is ""
                    ? (null, _seen with { Working = _running.Elapsed })
                    : (blockers, _seen with { Waiting = _running.Elapsed });
        }
    }

    private async Task EnforceAsync(TimeSpan limit, bool hasLockTimeout, CancellationToken end)
    {
        while (!CancelIfStalled(limit, hasLockTimeout))
            await Task.Delay(s_interval, end).ConfigureAwait(false);
    }

    /// <summary>A short wait is tolerated. Under a lock timeout, only a migration that has raised it can wait too long.</summary>
    private bool CancelIfStalled(TimeSpan limit, bool hasLockTimeout)
    {
        lock (_running)
        {
            TimeSpan waited = _seen.Waiting - _seen.Working,
                unseen = _running.Elapsed - _seen.Working;
            _hasCanceled = hasLockTimeout ? waited > 0.95 * limit : waited > limit / 10 || unseen > limit / 2;
            if (_hasCanceled)
                _command?.Cancel();
            return _hasCanceled;
        }
    }
}
