using Npgsql;

namespace HAPostgres.Client;

/// <summary>The lock timeout, the history lock and the duration of a transaction that applies migrations.</summary>
internal sealed class MigrationTransaction(ContextSession session)
{
    /// <summary>The wait ends before the command and the statement time out, because only a lock timeout is retried.</summary>
    private const string SetLockTimeout = """
        SELECT pg_catalog.set_config(l.name, least(
            greatest($1, CASE WHEN $2 THEN d.setting::int8 + 1000 END), 0.9 * nullif($3, 0), 0.9 * nullif(s.setting::int8, 0)
          )::int::text, true)
        FROM pg_catalog.pg_settings l, pg_catalog.pg_settings d, pg_catalog.pg_settings s
        WHERE (l.name, l.source, d.name, s.name) = ('lock_timeout', 'default', 'deadlock_timeout', 'statement_timeout')
        """;

    private const string ResetLockTimeout =
        "SELECT pg_catalog.set_config('lock_timeout', NULL, true) WHERE pg_catalog.current_setting('lock_timeout') = $1";

    private static readonly TimeSpan s_slow = TimeSpan.FromSeconds(5);

    private bool _hasCounted;
    private bool _hasTriedTimeout;
    private object? _lockTimeout;
    private TimeSpan _duration;
    private (TimeSpan Duration, string Text) _slowest;

    /// <summary>The quoted name of the history table, once EF Core has locked it.</summary>
    public string? History { get; set; }

    public bool HasLockTimeout => _lockTimeout is not null;

    /// <returns>Null outside a transaction that EF Core has started.</returns>
    public static MigrationTransaction? Of(ContextSession session) =>
        session.Transaction is { } started && started.Id == session.Connection.CurrentTransaction?.TransactionId
            ? started.Migration ??= new(session)
            : null;

    /// <summary>Starts the attempt again if another instance has applied a migration while this one did not hold the lock.</summary>
    public async Task CheckHistoryAsync(bool async)
    {
        if (!_hasCounted)
            await CountHistoryAsync(isOwnChange: false, async).ConfigureAwait(false);
    }

    /// <param name="text">The next command.</param>
    /// <param name="longest">How long plain EF Core would let it wait; zero for no limit.</param>
    /// <param name="async">Whether to use asynchronous I/O.</param>
    /// <param name="cancel">Cancels the query.</param>
    public async Task LimitLockWaitAsync(string text, TimeSpan longest, bool async, CancellationToken cancel)
    {
        // An exception handler would take the timeout for an error of its statement, and the migration would succeed without it.
        if (session.Migration is not { LockWait: { } wait } run || SqlText.CatchesLockErrors(text))
        {
            await RemoveLockTimeoutAsync(async, cancel).ConfigureAwait(false);
        }
        else if (!_hasTriedTimeout)
        {
            _hasTriedTimeout = true;
            object[] values = [(long)wait.TotalMilliseconds, run.WaitsLonger, (long)longest.TotalMilliseconds];
            _lockTimeout = await QueryAsync(SetLockTimeout, values, async, cancel).ConfigureAwait(false);
        }
    }

    private async Task RemoveLockTimeoutAsync(bool async, CancellationToken cancel)
    {
        if (_lockTimeout is not null)
            await QueryAsync(ResetLockTimeout, [_lockTimeout], async, cancel).ConfigureAwait(false);
        (_lockTimeout, _hasTriedTimeout) = (null, false);
    }

    public async Task ExecutedAsync(string text, TimeSpan duration, bool async)
    {
        (_duration, _slowest) = (_duration + duration, duration > _slowest.Duration ? (duration, text) : _slowest);
        if (History is not null && text.Contains(History, StringComparison.Ordinal))
            await CountHistoryAsync(isOwnChange: true, async).ConfigureAwait(false);
    }

    public void Committed()
    {
        session.Migration?.NoteCommit();
        if (_duration > s_slow)
            session.Database.Log.SlowMigration(_duration, _slowest.Duration, _slowest.Text);
    }

    private async Task CountHistoryAsync(bool isOwnChange, bool async)
    {
        _hasCounted = true;
        if (History is not null && session.Migration is { } run)
            run.NoteHistory(
                await QueryAsync($"SELECT count(*) FROM {History}", [], async, CancellationToken.None).ConfigureAwait(false),
                isOwnChange
            );
    }

    private async Task<object?> QueryAsync(string sql, object[] values, bool async, CancellationToken cancel)
    {
        using NpgsqlCommand command = new(sql, (NpgsqlConnection)session.Connection.DbConnection);
        foreach (object value in values)
            command.Parameters.AddWithValue(value);
        return await command.ScalarAsync(async, cancel).ConfigureAwait(false);
    }
}
