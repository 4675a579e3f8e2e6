using System.Data;
using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>One attempt of <c>RunAsync</c> or <c>ReadAsync</c>. While it lasts, the connection cannot be reopened.</summary>
/// <remarks>EF Core and Dapper reopen a closed connection, and the rest of the unit would then run in autocommit mode.</remarks>
internal sealed class ContextUnit : IDisposable
{
    private readonly ContextSession _session;
    private readonly DbConnection _connection;
    private readonly IsolationLevel _level;
    private bool _broke;

    private ContextUnit(ContextSession session, IsolationLevel level)
    {
        (_session, _connection, _level) = (session, session.Connection.DbConnection, level);
        _connection.StateChange += OnStateChange;
        session.Unit = this;
    }

    /// <summary>Whether a unit joins a transaction in progress. Throws if there is one that it cannot join.</summary>
    public static bool Joins(ContextSession session, IsolationLevel level)
    {
        if (session.HasSystemTransaction)
        {
            throw new InvalidOperationException(
                "RunAsync and ReadAsync cannot retry or commit inside a TransactionScope or an enlisted transaction. Remove the scope, or "
                    + "run the steps in it without RunAsync."
            );
        }
        if (session.HasTransaction)
            CheckJoinedLevel(session, level);
        return session.HasTransaction;
    }

    public static async Task<T> RunAsync<T>(
        ContextSession session,
        IsolationLevel level,
        bool readOnly,
        Func<CancellationToken, Task<T>> work,
        CancellationToken cancel
    )
    {
        DatabaseFacade database = session.Context.Database;
        IDbContextTransaction transaction;
        session.BeginsReadOnly = readOnly;
        try
        {
            transaction = await database.BeginTransactionAsync(level, cancel).ConfigureAwait(false);
        }
        finally
        {
            session.BeginsReadOnly = false;
        }
        await using (transaction.ConfigureAwait(false))
        {
            using ContextUnit unit = new(session, level);
            try
            {
                // An interceptor of the application can supply the transaction.
                if (readOnly && session.Transaction?.Id != transaction.TransactionId)
                    await database.ExecuteSqlRawAsync("SET TRANSACTION READ ONLY", cancel).ConfigureAwait(false);
                T result = await work(cancel).ConfigureAwait(false);
                if (database.CurrentTransaction != transaction || unit._connection.State != ConnectionState.Open)
                    throw unit.Ended();
                await transaction.CommitAsync(cancel).ConfigureAwait(false);
                return result;
            }
            catch (Exception e) when (unit._broke && ExecutionStrategy.CallOnWrappedException(e, Failures.FollowsBreak))
            {
                throw unit.Ended();
            }
        }
    }

    private static void CheckJoinedLevel(ContextSession session, IsolationLevel level)
    {
        if (level == IsolationLevel.Unspecified)
            return;
        IsolationLevel outer = session.Unit?._level ?? session.Connection.CurrentTransaction!.GetDbTransaction().IsolationLevel;
        if (Strength(level) > Strength(outer))
        {
            throw new InvalidOperationException(
                $"The isolation level {level} is stricter than that of the transaction in progress. Specify {level} for the outer call."
            );
        }
    }

    private static int Strength(IsolationLevel level) =>
        level switch
        {
            IsolationLevel.Serializable => 2,
            IsolationLevel.RepeatableRead or IsolationLevel.Snapshot => 1,
            _ => 0,
        };

    /// <summary>The error for any use of the context after the transaction of the unit has ended.</summary>
    public Exception Ended() =>
        _broke
            ? Failures.NotCommitted(null)
            : new InvalidOperationException(
                "The transaction was ended or the connection was closed inside RunAsync. Remove the call of Commit, Rollback or Close: "
                    + "RunAsync commits when the delegate returns, and rolls back when it throws."
            );

    private void OnStateChange(object sender, StateChangeEventArgs e)
    {
        if (e.CurrentState == ConnectionState.Open)
            throw Ended();
        _broke |= _connection is NpgsqlConnection { FullState: ConnectionState.Broken };
    }

    public void Dispose()
    {
        _connection.StateChange -= OnStateChange;
        _session.Unit = null;
    }
}
