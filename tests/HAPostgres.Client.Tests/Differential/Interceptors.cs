using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace HAPostgres.Client.Differential;

/// <summary>Restricts ExecuteUpdate and ExecuteDelete to one row, as a tenant filter would.</summary>
internal sealed class RowFilter : DbCommandInterceptor
{
    public override InterceptionResult<int> NonQueryExecuting(DbCommand command, CommandEventData eventData, InterceptionResult<int> result)
    {
        if (!command.CommandText.Contains("WHERE", StringComparison.Ordinal))
            command.CommandText += " WHERE name = 'first'";
        return result;
    }

    public override ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
        DbCommand command,
        CommandEventData eventData,
        InterceptionResult<int> result,
        CancellationToken cancellationToken = default
    ) => new(NonQueryExecuting(command, eventData, result));
}

/// <summary>Runs application code immediately before a commit, as an outbox or an audit trail would.</summary>
internal sealed class BeforeCommit(Func<DbConnection, Task> code) : DbTransactionInterceptor
{
    public override async ValueTask<InterceptionResult> TransactionCommittingAsync(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result,
        CancellationToken cancellationToken = default
    )
    {
        await code(transaction.Connection!);
        return result;
    }
}

/// <summary>Runs application code on each connection that EF Core opens, as row-level security would.</summary>
internal sealed class AfterOpen(Func<DbConnection, Task> code) : DbConnectionInterceptor
{
    public override Task ConnectionOpenedAsync(
        DbConnection connection,
        ConnectionEndEventData eventData,
        CancellationToken cancellationToken = default
    ) => code(connection);
}
