using System.Data.Common;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>Starts and ends transactions that EF Core does not know. If <c>async</c> is false, the returned task is complete.</summary>
internal static class TransactionCalls
{
    /// <returns>Null if the connection already has a transaction. Npgsql has no property that reports this.</returns>
    public static async Task<NpgsqlTransaction?> TryBeginAsync(this NpgsqlConnection connection, bool async)
    {
        try
        {
            return async ? await connection.BeginTransactionAsync().ConfigureAwait(false) : connection.BeginTransaction();
        }
        catch (InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>Whether an open connection has a transaction, regardless of who started it. Costs a round trip if it has none.</summary>
    public static async Task<bool> HasTransactionAsync(this NpgsqlConnection connection, bool async)
    {
        if (await connection.TryBeginAsync(async).ConfigureAwait(false) is not { } transaction)
            return true;
        using (transaction)
        {
            // Dispose would hide a lost connection, and EF Core would continue in a new session.
            if (async)
                await transaction.RollbackAsync().ConfigureAwait(false);
            else
                transaction.Rollback();
        }
        return false;
    }

    public static async Task CommitAsync(this DbTransaction transaction, bool async)
    {
        if (async)
            await transaction.CommitAsync().ConfigureAwait(false);
        else
            transaction.Commit();
    }

    /// <summary>Disposes the transaction, which rolls it back unless it has completed.</summary>
    public static async Task EndAsync(this DbTransaction transaction, bool async)
    {
        if (async)
            await transaction.DisposeAsync().ConfigureAwait(false);
        else
            transaction.Dispose();
    }
}
