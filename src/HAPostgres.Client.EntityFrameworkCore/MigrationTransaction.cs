using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>Limits the lock waits of one migration transaction, and reports the transaction if it is slow.</summary>
internal sealed class MigrationTransaction(ContextSession session)
{
    private const int DefaultCommandSeconds = 30;

    private const int CommandSeconds = 3600;

    private const string LimitLockWaits = """
        SELECT pg_catalog.set_config(name, '2s', true) FROM pg_catalog.pg_settings WHERE name = 'lock_timeout' AND source = 'default'
        """;

    private static readonly TimeSpan s_slow = TimeSpan.FromSeconds(5);

    /// <summary>The quoted name of the history table, once EF Core 9 or later has locked it.</summary>
    private string? _history;
    private bool? _hasSetTimeout;
    private TimeSpan _duration;
    private (TimeSpan Duration, string Text) _slowest;

    /// <returns>Null for other commands, and outside a transaction, where a canceled index build leaves an invalid index.</returns>
    public static MigrationTransaction? Of(ContextSession session, DbCommand command, CommandEventData eventData) =>
        CommandResultInterceptor.IsMigration(command, eventData)
        && command.Connection is NpgsqlConnection
        && session.Transaction is { } started
        && started.Id == session.Connection.CurrentTransaction?.TransactionId
            ? started.Migration ??= new(session)
            : null;

    /// <summary>This includes the reads of the history table, which wait while another instance migrates.</summary>
    public static void ExtendTimeout(ContextSession session, DbCommand command)
    {
        if (
            session.Connection.CommandTimeout is null
            && command
                is {
                    CommandTimeout: DefaultCommandSeconds,
                    CommandText: not CommandResultInterceptor.Probe,
                    Connection: NpgsqlConnection connection
                }
            && !new NpgsqlConnectionStringBuilder(connection.ConnectionString).ShouldSerialize("Command Timeout")
        )
            command.CommandTimeout = CommandSeconds;
    }

    public async Task ExecutingAsync(DbCommand command, bool async, CancellationToken cancel)
    {
        // The wait for another instance has no limit. SET TRANSACTION must precede the first query.
        if (
            _hasSetTimeout is null
            && LockedHistory(command) is null
            && !command.CommandText.TrimStart().StartsWith("SET TRANSACTION", StringComparison.OrdinalIgnoreCase)
        )
            _hasSetTimeout =
                await ((NpgsqlConnection)command.Connection!).ScalarAsync(LimitLockWaits, async, cancel).ConfigureAwait(false) is not null;
    }

    public async Task ExecutedAsync(DbCommand command, TimeSpan duration, bool async)
    {
        bool locks = _history is null && (_history = LockedHistory(command)) is not null;
        if (!locks)
            (_duration, _slowest) = (_duration + duration, duration > _slowest.Duration ? (duration, command.CommandText) : _slowest);
        if (_history is null || !command.CommandText.Contains(_history, StringComparison.Ordinal))
            return;

        // EF Core releases its lock at each commit, and does not read the history again when it takes the lock for the next migration.
        object? known = session.AppliedMigrations;
        session.AppliedMigrations = await ((NpgsqlConnection)command.Connection!)
            .ScalarAsync($"SELECT count(*) FROM {_history}", async, CancellationToken.None)
            .ConfigureAwait(false);
        if (locks && known?.Equals(session.AppliedMigrations) == false && Operation.Current?.Kind == OperationKind.Migration)
            throw MigrationRetries.Overtaken();
    }

    public void Failed(Exception? error)
    {
        if (error is not PostgresException { SqlState: PostgresErrorCodes.LockNotAvailable })
            return;
        if (Operation.Current?.Kind == OperationKind.Migration)
            MigrationRetries.MarkBlocked(error);
        else if (_hasSetTimeout == true)
            throw new InvalidOperationException(
                "The migration did not get a lock within 2 seconds, so its transaction failed. Run the migration again. "
                    + "'hapg status --queries' shows the oldest transaction, which may hold the lock.",
                error
            );
    }

    public void Committed()
    {
        if (_duration > s_slow)
            session.Database.Log.SlowMigration(_duration, _slowest.Duration, _slowest.Text);
    }

    private string? LockedHistory(DbCommand command)
    {
        const string Prefix = "LOCK TABLE ",
            Suffix = " IN ACCESS EXCLUSIVE MODE";
        string text = command.CommandText;
        return
            text.StartsWith(Prefix, StringComparison.Ordinal)
            && text.EndsWith(Suffix, StringComparison.Ordinal)
            && text[Prefix.Length..^Suffix.Length] is var table
            && session.Context.GetService<IHistoryRepository>().GetDeleteScript("id").Contains(table, StringComparison.Ordinal)
            ? table
            : null;
    }
}
