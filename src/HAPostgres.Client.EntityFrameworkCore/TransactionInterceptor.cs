using System.Data;
using System.Data.Common;
using System.Runtime.ExceptionServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>Commits the transactions that EF Core starts with a token, so that a lost response to COMMIT can be resolved.</summary>
internal sealed class TransactionInterceptor : DbTransactionInterceptor
{
    private const string Access = """
        SELECT CASE WHEN current_setting('transaction_read_only')::bool THEN 'read-only' ELSE 'read-write' END
            || CASE WHEN txid_current_if_assigned() IS NULL THEN '' ELSE ', written' END
        """;

    public override InterceptionResult<DbTransaction> TransactionStarting(
        DbConnection connection,
        TransactionStartingEventData eventData,
        InterceptionResult<DbTransaction> result
    ) => StartingAsync(connection, eventData, result, async: false, CancellationToken.None).GetAwaiter().GetResult();

    public override ValueTask<InterceptionResult<DbTransaction>> TransactionStartingAsync(
        DbConnection connection,
        TransactionStartingEventData eventData,
        InterceptionResult<DbTransaction> result,
        CancellationToken cancellationToken = default
    ) => new(StartingAsync(connection, eventData, result, async: true, cancellationToken));

    public override InterceptionResult TransactionCommitting(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result
    ) => CommitAsync(transaction, eventData, result, async: false, CancellationToken.None).GetAwaiter().GetResult();

    public override ValueTask<InterceptionResult> TransactionCommittingAsync(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result,
        CancellationToken cancellationToken = default
    ) => new(CommitAsync(transaction, eventData, result, async: true, cancellationToken));

    public override void TransactionFailed(DbTransaction transaction, TransactionErrorEventData eventData) =>
        ContextSession.Of(eventData.Context!).Failure ??= eventData.Exception;

    public override Task TransactionFailedAsync(
        DbTransaction transaction,
        TransactionErrorEventData eventData,
        CancellationToken cancellationToken = default
    )
    {
        TransactionFailed(transaction, eventData);
        return Task.CompletedTask;
    }

    private static async Task<InterceptionResult<DbTransaction>> StartingAsync(
        DbConnection connection,
        TransactionStartingEventData eventData,
        InterceptionResult<DbTransaction> result,
        bool async,
        CancellationToken cancel
    )
    {
        var session = ContextSession.Of(eventData.Context!);
        if (result.HasResult || connection is not NpgsqlConnection npgsql || eventData.ConnectionId != session.Connection.ConnectionId)
            return result;
        session.Transaction = new(eventData.TransactionId, session.BeginsReadOnly);
        Operation.Current?.NoteTransaction(connection);
        try
        {
            if (session.BeginsReadOnly)
            {
                return InterceptionResult<DbTransaction>.SuppressWithResult(
                    await npgsql
                        .BeginTransactionAsync(eventData.IsolationLevel, NpgsqlTransactionOptions.ReadOnly, cancel)
                        .ConfigureAwait(false)
                );
            }
            await session.Database.PrepareAsync(npgsql, async, cancel).ConfigureAwait(false);
        }
        catch (Exception e)
            when (!session.BeginsReadOnly
                && e is InvalidOperationException or PostgresException { SqlState: PostgresErrorCodes.ReadOnlySqlTransaction }
            )
        {
            session.Transaction.MissingOutcomes = e;
        }
        catch
        {
            // EF Core has opened the connection for the transaction, and does not close it if the start fails.
            _ = async ? await session.Connection.CloseAsync().ConfigureAwait(false) : session.Connection.Close();
            throw;
        }
        return result;
    }

    private static async Task<InterceptionResult> CommitAsync(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result,
        bool async,
        CancellationToken cancel
    )
    {
        var session = ContextSession.Of(eventData.Context!);
        if (result.IsSuppressed || transaction is not NpgsqlTransaction || session.Transaction?.Id != eventData.TransactionId)
        {
            // This commit has no token, so the operation that contains it must not be repeated.
            Attempt.NoteCommit();
            return result;
        }
        StartedTransaction started = session.Transaction;
        var connection = (NpgsqlConnection)session.Connection.DbConnection;
        if (connection.State != ConnectionState.Open && session.Connection.CurrentTransaction?.TransactionId == started.Id)
            throw Failures.NotCommitted(null);
        // The getter throws the same exception as Commit if the transaction has completed.
        _ = transaction.IsolationLevel;
        cancel.ThrowIfCancellationRequested();
        try
        {
            if (!await NeedsTokenAsync(started, connection, async, cancel).ConfigureAwait(false))
                return result;
            await (
                started.Migration is not null ? CommitMigrationAsync(session, connection, async) : session.CommitAsync(connection, async)
            ).ConfigureAwait(false);
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.InFailedSqlTransaction)
        {
            throw new InvalidOperationException(
                "The transaction was not committed, because an earlier statement in it failed. Roll back to a savepoint before you "
                    + "continue after an error, or roll back the transaction.",
                e
            );
        }
        catch (PostgresException e) when (session.ForcesTransaction && started.SavedStatements == 1)
        {
            // With UseNpgsql a single statement has no transaction, so it fails itself if it violates a deferred constraint.
            throw new DbUpdateException(
                RelationalStrings.UpdateStoreException,
                e,
                [.. session.Context.ChangeTracker.Entries().Where(static entry => entry.State != EntityState.Unchanged)]
            );
        }
        return InterceptionResult.Suppress();
    }

    private static async Task CommitMigrationAsync(ContextSession session, NpgsqlConnection connection, bool async)
    {
        // If the response is lost, the first call lets EF Core continue in a new session, and the second makes its next command fail.
        await (
            session.Migration is { NeedsSession: false }
                ? session.Database.CommitAsync(connection, session.Connection.CommandTimeout, async)
                : session.CommitAsync(connection, async)
        ).ConfigureAwait(false);
        session.HasChangedTypes |= session.Transaction!.ChangesTypes;
        session.Transaction.Migration!.Committed();
        // The types are reloaded when EF Core closes the connection, which it does only if the connection is open.
        if (connection.State != ConnectionState.Open)
            await session.ReloadChangedTypesAsync(async).ConfigureAwait(false);
    }

    private static async Task<bool> NeedsTokenAsync(
        StartedTransaction started,
        NpgsqlConnection connection,
        bool async,
        CancellationToken cancel
    )
    {
        if (started.IsRead)
            return false;
        if (started is { IsWritable: true, MissingOutcomes: null })
            return true;
        switch (await connection.ScalarAsync(Access, async, cancel).ConfigureAwait(false))
        {
            case "read-only":
                return false;
            case "read-only, written":
            case "read-write" when started.MissingOutcomes is not null:
                Attempt.NoteCommit();
                return false;
        }
        if (started.MissingOutcomes is { } error)
            ExceptionDispatchInfo.Throw(error);
        return true;
    }
}
