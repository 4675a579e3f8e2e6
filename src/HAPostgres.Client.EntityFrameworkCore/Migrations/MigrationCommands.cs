using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>Handles the commands that EF Core attributes to migrations, for the command interceptors.</summary>
internal static class MigrationCommands
{
    /// <summary>The provider checks for the database with this non-query.</summary>
    private const string Probe = "SELECT 1";

    private const int DefaultCommandSeconds = 30;
    private const int CommandSeconds = 3600;

    public static bool IsStatement(DbCommand command, CommandEventData eventData) =>
        eventData is { CommandSource: CommandSource.Migrations, ExecuteMethod: DbCommandMethod.ExecuteNonQuery }
        && command.CommandText != Probe;

    public static async Task ExecutingAsync(
        ContextSession session,
        DbCommand command,
        CommandEventData eventData,
        bool async,
        CancellationToken cancel
    )
    {
        string text = command.CommandText;
        bool isExtended = text != Probe && ExtendTimeout(session, command);
        // Reads and locks of the history table wait for as long as another instance migrates.
        if (!IsStatement(command, eventData) || LockedHistory(session, text) is not null)
            return;
        MigrationTransaction? transaction = command is NpgsqlCommand ? MigrationTransaction.Of(session) : null;
        // SET TRANSACTION must precede the first query.
        MigrationTransaction? queryable = SqlText.SetsTransaction(text) ? null : transaction;
        if (queryable is not null)
            await queryable.CheckHistoryAsync(async).ConfigureAwait(false);
        if (session.HasTransaction ? SqlText.EndsTransaction(text) : !CreatesHistory(session, text))
        {
            session.Migration?.NoteUnrecordedEffect();
            Attempt.NoteCommit();
        }
        // Provider 11 creates the history table in a DO block, which leaves nothing in the session.
        if (SqlText.ChangesSession(text) && !CreatesHistory(session, text))
            session.Migration?.NoteSessionChange();
        TimeSpan longest = isExtended ? session.Database.MigrationLimits.PlainWait : TimeSpan.FromSeconds(command.CommandTimeout);
        if (queryable is not null)
            await queryable.LimitLockWaitAsync(text, longest, async, cancel).ConfigureAwait(false);
        if (command is NpgsqlCommand npgsql)
            session.Watch = new(session, npgsql, isExtended ? longest : null, transaction?.HasLockTimeout == true);
    }

    /// <summary>
    /// If the connection breaks directly after an error, Npgsql reports only that error. The provider ignores a missing history table,
    /// so EF Core would continue in a new session.
    /// </summary>
    public static void ThrowIfErrorHidesDisconnect(ContextSession session, Exception? error)
    {
        if (error is PostgresException { SqlState: PostgresErrorCodes.UndefinedTable } && session.IsClosed)
            throw new NpgsqlException("The connection was lost after an error", new IOException(error.Message));
    }

    public static async Task ExecutedAsync(ContextSession session, DbCommand command, CommandExecutedEventData eventData, bool async)
    {
        session.Watch?.Dispose();
        session.Watch = null;
        if (eventData.ExecuteMethod == DbCommandMethod.ExecuteReader)
            session.Migration?.NoteIdle();
        if (!IsStatement(command, eventData) || command is not NpgsqlCommand || MigrationTransaction.Of(session) is not { } transaction)
            return;
        if (LockedHistory(session, command.CommandText) is { } history)
            transaction.History = history;
        else
            await transaction.ExecutedAsync(command.CommandText, eventData.Duration, async).ConfigureAwait(false);
    }

    /// <summary>Only a connection of Npgsql can be watched, so any other keeps its timeout.</summary>
    private static bool ExtendTimeout(ContextSession session, DbCommand command)
    {
        bool isDefault =
            session.Connection.CommandTimeout is null
            && command is NpgsqlCommand { CommandTimeout: DefaultCommandSeconds, Connection: { } connection }
            && !new NpgsqlConnectionStringBuilder(connection.ConnectionString).ShouldSerialize("Command Timeout");
        if (isDefault)
            command.CommandTimeout = CommandSeconds;
        return isDefault;
    }

    /// <summary>EF Core creates the history table only if it is missing, so that statement can be repeated.</summary>
    private static bool CreatesHistory(ContextSession session, string text)
    {
        var history = session.Context.GetService<IHistoryRepository>();
        return text.Trim() == history.GetCreateScript().Trim() || text.Trim() == history.GetCreateIfNotExistsScript().Trim();
    }

    private static string? LockedHistory(ContextSession session, string text)
    {
        const string Prefix = "LOCK TABLE ",
            Suffix = " IN ACCESS EXCLUSIVE MODE";
        return
            text.StartsWith(Prefix, StringComparison.Ordinal)
            && text.EndsWith(Suffix, StringComparison.Ordinal)
            && text[Prefix.Length..^Suffix.Length] is var table
            && session.Context.GetService<IHistoryRepository>().GetDeleteScript("id").Contains(table, StringComparison.Ordinal)
            ? table
            : null;
    }
}
