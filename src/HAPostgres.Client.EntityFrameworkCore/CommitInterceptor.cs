using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>Has every write of Entity Framework commit with a token, so that a lost answer is found out.</summary>
internal sealed class CommitInterceptor(HAPostgresDataSource database)
    : DbTransactionInterceptor,
        ISaveChangesInterceptor,
        IDbCommandInterceptor,
        IDbConnectionInterceptor
{
    /// <summary>Entity Framework sends a single statement without a transaction, whose lost answer nobody could find out.</summary>
    public InterceptionResult<int> SavingChanges(DbContextEventData eventData, InterceptionResult<int> result)
    {
        eventData.Context!.Database.AutoTransactionBehavior = AutoTransactionBehavior.Always;
        return result;
    }

    public ValueTask<InterceptionResult<int>> SavingChangesAsync(
        DbContextEventData eventData,
        InterceptionResult<int> result,
        CancellationToken cancellationToken = default
    ) => ValueTask.FromResult(SavingChanges(eventData, result));

    public override InterceptionResult<DbTransaction> TransactionStarting(
        DbConnection connection,
        TransactionStartingEventData eventData,
        InterceptionResult<DbTransaction> result
    )
    {
        database.PrepareAsync((NpgsqlConnection)connection, CancellationToken.None).GetAwaiter().GetResult();
        return result;
    }

    public override async ValueTask<InterceptionResult<DbTransaction>> TransactionStartingAsync(
        DbConnection connection,
        TransactionStartingEventData eventData,
        InterceptionResult<DbTransaction> result,
        CancellationToken cancellationToken = default
    )
    {
        await database.PrepareAsync((NpgsqlConnection)connection, cancellationToken).ConfigureAwait(false);
        return result;
    }

    public override InterceptionResult TransactionCommitting(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result
    )
    {
        CommitAsync(ConnectionOf(eventData)).GetAwaiter().GetResult();
        return InterceptionResult.Suppress();
    }

    public override async ValueTask<InterceptionResult> TransactionCommittingAsync(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result,
        CancellationToken cancellationToken = default
    )
    {
        await CommitAsync(ConnectionOf(eventData)).ConfigureAwait(false);
        return InterceptionResult.Suppress();
    }

    /// <summary>ExecuteUpdate and ExecuteDelete are repeated by the strategy, and have no transaction of their own.</summary>
    public async ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
        DbCommand command,
        CommandEventData eventData,
        InterceptionResult<int> result,
        CancellationToken cancellationToken = default
    )
    {
        if (!NeedsTransaction(command, eventData))
            return result;
        await database.PrepareAsync((NpgsqlConnection)command.Connection!, cancellationToken).ConfigureAwait(false);
        await using DbTransaction transaction = await command.Connection!.BeginTransactionAsync(cancellationToken).ConfigureAwait(false);
        int rows = await command.ExecuteNonQueryAsync(cancellationToken).ConfigureAwait(false);
        await CommitAsync(command.Connection).ConfigureAwait(false);
        return InterceptionResult<int>.SuppressWithResult(rows);
    }

    public InterceptionResult<int> NonQueryExecuting(DbCommand command, CommandEventData eventData, InterceptionResult<int> result) =>
        NeedsTransaction(command, eventData)
            ? NonQueryExecutingAsync(command, eventData, result).AsTask().GetAwaiter().GetResult()
            : result;

    public void CommandFailed(DbCommand command, CommandErrorEventData eventData) => database.Advise(eventData.Exception);

    public Task CommandFailedAsync(DbCommand command, CommandErrorEventData eventData, CancellationToken cancellationToken = default)
    {
        CommandFailed(command, eventData);
        return Task.CompletedTask;
    }

    public Task ConnectionFailedAsync(
        DbConnection connection,
        ConnectionErrorEventData eventData,
        CancellationToken cancellationToken = default
    )
    {
        ConnectionFailed(connection, eventData);
        return Task.CompletedTask;
    }

    public void ConnectionFailed(DbConnection connection, ConnectionErrorEventData eventData)
    {
        if (eventData.Exception is not PostgresException)
            database.Pool.HostOf((NpgsqlConnection)connection).Leave();
    }

    private static bool NeedsTransaction(DbCommand command, CommandEventData eventData) =>
        command.Transaction is null && eventData.CommandSource is CommandSource.ExecuteUpdate or CommandSource.ExecuteDelete;

    /// <summary>Not the transaction's own: that is gone with a connection that broke.</summary>
    private static DbConnection ConnectionOf(TransactionEventData eventData) => eventData.Context!.Database.GetDbConnection();

    private Task CommitAsync(DbConnection connection) => database.CommitAsync((NpgsqlConnection)connection);
}
