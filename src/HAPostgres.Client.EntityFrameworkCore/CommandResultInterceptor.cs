using System.Data.Common;
using System.Text.RegularExpressions;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>Ends the transaction that <see cref="CommandInterceptor"/> started, and records what a command may have committed.</summary>
internal sealed partial class CommandResultInterceptor : DbCommandInterceptor
{
    /// <summary>The provider checks for the database with this non-query, and attributes it to migrations.</summary>
    public const string Probe = "SELECT 1";

    public override int NonQueryExecuted(DbCommand command, CommandExecutedEventData eventData, int result) =>
        ExecutedAsync(command, eventData, result, async: false).GetAwaiter().GetResult();

    public override ValueTask<int> NonQueryExecutedAsync(
        DbCommand command,
        CommandExecutedEventData eventData,
        int result,
        CancellationToken cancellationToken = default
    ) => new(ExecutedAsync(command, eventData, result, async: true));

    public override DbDataReader ReaderExecuted(DbCommand command, CommandExecutedEventData eventData, DbDataReader result) =>
        ExecutedAsync(command, eventData, result, async: false).GetAwaiter().GetResult();

    public override ValueTask<DbDataReader> ReaderExecutedAsync(
        DbCommand command,
        CommandExecutedEventData eventData,
        DbDataReader result,
        CancellationToken cancellationToken = default
    ) => new(ExecutedAsync(command, eventData, result, async: true));

    public override void CommandFailed(DbCommand command, CommandErrorEventData eventData) =>
        FailedAsync(command, eventData, eventData.Exception, async: false).GetAwaiter().GetResult();

    public override Task CommandFailedAsync(
        DbCommand command,
        CommandErrorEventData eventData,
        CancellationToken cancellationToken = default
    ) => FailedAsync(command, eventData, eventData.Exception, async: true);

    public override void CommandCanceled(DbCommand command, CommandEndEventData eventData) =>
        FailedAsync(command, eventData, null, async: false).GetAwaiter().GetResult();

    public override Task CommandCanceledAsync(
        DbCommand command,
        CommandEndEventData eventData,
        CancellationToken cancellationToken = default
    ) => FailedAsync(command, eventData, null, async: true);

    private static async Task<T> ExecutedAsync<T>(DbCommand command, CommandExecutedEventData eventData, T result, bool async)
    {
        if (eventData.Context is null)
            return result;
        var session = ContextSession.Of(eventData.Context);
        Operation.Current?.NoteUse(session, saves: false);
        if (session.HasTransaction)
        {
            NoteInTransaction(session, command, eventData);
            if (MigrationTransaction.Of(session, command, eventData) is { } migration)
                await migration.ExecutedAsync(command, eventData.Duration, async).ConfigureAwait(false);
        }
        else if (session.CommandTransaction is null)
        {
            session.HasChangedTypes |= IsMigration(command, eventData) && TypeChange().IsMatch(command.CommandText);
            NoteAutocommit(command, eventData);
        }
        else if (CommandInterceptor.IsBulkWrite(eventData))
        {
            // If the commit fails, EF Core reports a failed command, which ends the transaction.
            await session.CommitAsync((NpgsqlConnection)command.Connection!, async).ConfigureAwait(false);
            await session.EndCommandTransactionAsync(async).ConfigureAwait(false);
        }
        return result;
    }

    private static async Task FailedAsync(DbCommand command, CommandEventData eventData, Exception? error, bool async)
    {
        if (eventData.Context is null)
            return;
        var session = ContextSession.Of(eventData.Context);
        Operation.Current?.NoteUse(session, saves: false);
        if (error is not null)
        {
            session.Failure = error;
            session.Database.Log.Advise(error);
        }
        if (session.CommandTransaction is not null)
        {
            await session.EndCommandTransactionAsync(async).ConfigureAwait(false);
        }
        else if (!session.HasTransaction && error is not PostgresException { InvariantSeverity: "ERROR" })
        {
            // Only an error from the server proves that the command was rolled back.
            if (IsMigration(command, eventData) && !IsCheckedByMigrate(command, eventData))
                Operation.Current?.Refuse(
                    "a migration command that runs outside a transaction may have been executed",
                    "Check its result before you migrate again"
                );
            // A bulk write on an NpgsqlConnection gets here only if it failed before its transaction began.
            if (!CommandInterceptor.IsBulkWrite(eventData) || command.Connection is not NpgsqlConnection)
                NoteAutocommit(command, eventData);
        }
        MigrationTransaction.Of(session, command, eventData)?.Failed(error);
        if (MissingMapping.Explain(error) is { } explained)
            throw explained;
    }

    private static void NoteInTransaction(ContextSession session, DbCommand command, CommandEventData eventData)
    {
        if (session.Connection.CurrentTransaction is not { } current)
        {
            session.WatchSystemTransaction();
            return;
        }
        if (session.Transaction is not { } transaction || transaction.Id != current.TransactionId)
        {
            Operation.Current?.NoteBorrowedTransaction(command.Connection);
            return;
        }
        bool isMigration = IsMigration(command, eventData);
        // Any other command may have been SET TRANSACTION READ ONLY.
        if (eventData.CommandSource != CommandSource.LinqQuery)
            transaction.IsWritable =
                isMigration || eventData.CommandSource == CommandSource.SaveChanges || CommandInterceptor.IsBulkWrite(eventData);
        if (eventData.CommandSource == CommandSource.SaveChanges)
            transaction.SavedStatements += command.CommandText.AsSpan().Count(';');

        transaction.ChangesTypes |= isMigration && TypeChange().IsMatch(command.CommandText);
    }

    private static void NoteAutocommit(DbCommand command, CommandEventData eventData)
    {
        if (CommandInterceptor.IsQuery(eventData))
        {
            Operation.Current?.NoteQuery();
            return;
        }
        if (Attempt.Current is null)
            return;
        bool commits = eventData.CommandSource switch
        {
            CommandSource.Migrations => IsMigration(command, eventData) && !IsCheckedByMigrate(command, eventData),
            CommandSource.ExecuteSqlRaw or CommandSource.SaveChanges => true,
            _ => CommandInterceptor.IsBulkWrite(eventData),
        };
        if (commits)
            Attempt.NoteCommit();
    }

    public static bool IsMigration(DbCommand command, CommandEventData eventData) =>
        eventData is { CommandSource: CommandSource.Migrations, ExecuteMethod: DbCommandMethod.ExecuteNonQuery }
        && command.CommandText != Probe;

    /// <summary>Whether the command creates the history table, which <c>Migrate</c> does only if the table is missing.</summary>
    private static bool IsCheckedByMigrate(DbCommand command, CommandEventData eventData) =>
        command.CommandText == eventData.Context!.GetService<IHistoryRepository>().GetCreateScript();

    /// <summary>A table defines a type, too, but Npgsql does not load table types by default.</summary>
    [GeneratedRegex(
        @"\b(?:(?:CREATE|ALTER|DROP)\s+(?:TYPE|DOMAIN|EXTENSION)|CREATE\s+DATABASE)\b",
        RegexOptions.IgnoreCase | RegexOptions.NonBacktracking
    )]
    private static partial Regex TypeChange();
}
