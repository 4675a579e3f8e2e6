using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>Ends the transaction that <see cref="CommandInterceptor"/> started, and records what a command may have committed.</summary>
/// <param name="observesResults">False if another instance handles the results and failures of commands.</param>
internal class CommandResultInterceptor(bool observesResults) : DbCommandInterceptor
{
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
    ) => TryNoteQuery(command, eventData) ? new(result) : new(ExecutedAsync(command, eventData, result, async: true));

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

    /// <returns>Whether the command is a query that this instance has recorded.</returns>
    private bool TryNoteQuery(DbCommand command, CommandExecutedEventData eventData)
    {
        if (!observesResults || eventData.Context is null || !CommandInterceptor.IsQuery(eventData))
            return false;
        var session = ContextSession.Of(eventData.Context);
        Operation? operation = Operation.Current;
        operation?.NoteUse(session, saves: false);
        if (session.HasTransaction)
            NoteInTransaction(session, command, eventData);
        else if (session.CommandTransaction is null)
            operation?.NoteQuery();
        return true;
    }

    private async Task<T> ExecutedAsync<T>(DbCommand command, CommandExecutedEventData eventData, T result, bool async)
    {
        if (!observesResults || eventData.Context is null || TryNoteQuery(command, eventData))
            return result;
        var session = ContextSession.Of(eventData.Context);
        Operation.Current?.NoteUse(session, saves: false);
        if (eventData.CommandSource == CommandSource.Migrations)
            await MigrationCommands.ExecutedAsync(session, command, eventData, async).ConfigureAwait(false);
        if (session.HasTransaction)
        {
            NoteInTransaction(session, command, eventData);
        }
        else if (session.CommandTransaction is null)
        {
            session.HasChangedTypes |= MigrationCommands.IsStatement(command, eventData) && SqlText.ChangesTypes(command.CommandText);
            NoteAutocommit(eventData);
        }
        else if (CommandInterceptor.IsBulkWrite(eventData))
        {
            // If the commit fails, EF Core reports a failed command, which ends the transaction.
            await session.CommitAsync((NpgsqlConnection)command.Connection!, async).ConfigureAwait(false);
            await session.EndCommandTransactionAsync(async).ConfigureAwait(false);
        }
        return result;
    }

    private async Task FailedAsync(DbCommand command, CommandEventData eventData, Exception? error, bool async)
    {
        if (!observesResults || eventData.Context is null)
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
        else if (
            !session.HasTransaction
            && (error is not PostgresException { InvariantSeverity: "ERROR" } || SqlText.CommitsInSteps(command.CommandText))
        )
        {
            // Only an error from the server proves that the command was rolled back.
            // A bulk write on an NpgsqlConnection gets here only if it failed before its transaction began.
            if (!CommandInterceptor.IsBulkWrite(eventData) || command.Connection is not NpgsqlConnection)
                NoteAutocommit(eventData);
        }
        session.Watch?.Failed(error);
        if (MissingMapping.Explain(error) is { } explained)
            throw explained;
        if (eventData.CommandSource == CommandSource.Migrations)
            MigrationCommands.ThrowIfErrorHidesDisconnect(session, error);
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
        bool isMigration = MigrationCommands.IsStatement(command, eventData);
        // Any other command may have been SET TRANSACTION READ ONLY.
        if (eventData.CommandSource != CommandSource.LinqQuery)
            transaction.IsWritable =
                isMigration || eventData.CommandSource == CommandSource.SaveChanges || CommandInterceptor.IsBulkWrite(eventData);
        if (eventData.CommandSource == CommandSource.SaveChanges)
            transaction.SavedStatements += command.CommandText.AsSpan().Count(';');

        transaction.ChangesTypes |= isMigration && SqlText.ChangesTypes(command.CommandText);
    }

    private static void NoteAutocommit(CommandEventData eventData)
    {
        if (CommandInterceptor.IsQuery(eventData))
            Operation.Current?.NoteQuery();
        else if (
            eventData.CommandSource is CommandSource.ExecuteSqlRaw or CommandSource.SaveChanges
            || CommandInterceptor.IsBulkWrite(eventData)
        )
            Attempt.NoteCommit();
    }
}
