using System.Data.Common;
using System.Security.Claims;
using Microsoft.AspNetCore.Http;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Npgsql;

namespace HAPostgres.Cluster.Work.Web;

/// <summary>The interceptor of docs/row-level-security.md for transaction pooling.</summary>
internal sealed class TransactionTenantInterceptor(IHttpContextAccessor http) : DbTransactionInterceptor
{
    public override DbTransaction TransactionStarted(DbConnection connection, TransactionEndEventData eventData, DbTransaction result)
    {
        using NpgsqlCommand command = SetTenant(connection);
        command.ExecuteNonQuery();
        return result;
    }

    public override async ValueTask<DbTransaction> TransactionStartedAsync(
        DbConnection connection,
        TransactionEndEventData eventData,
        DbTransaction result,
        CancellationToken cancellationToken = default
    )
    {
        await using NpgsqlCommand command = SetTenant(connection);
        await command.ExecuteNonQueryAsync(cancellationToken);
        return result;
    }

    private NpgsqlCommand SetTenant(DbConnection connection) =>
        new("SELECT set_config('app.tenant', $1, true)", (NpgsqlConnection)connection)
        {
            Parameters = { new() { Value = http.HttpContext?.User.FindFirstValue("tenant") ?? "" } },
        };
}
