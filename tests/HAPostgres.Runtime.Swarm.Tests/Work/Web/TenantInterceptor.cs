using System.Data.Common;
using System.Security.Claims;
using Microsoft.AspNetCore.Http;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Npgsql;

namespace HAPostgres.Cluster.Work.Web;

/// <summary>The interceptor of docs/row-level-security.md for session pooling.</summary>
internal sealed class TenantInterceptor(IHttpContextAccessor http) : DbConnectionInterceptor
{
    public override void ConnectionOpened(DbConnection connection, ConnectionEndEventData eventData)
    {
        using NpgsqlCommand command = SetTenant(connection);
        command.ExecuteNonQuery();
    }

    public override async Task ConnectionOpenedAsync(
        DbConnection connection,
        ConnectionEndEventData eventData,
        CancellationToken cancellationToken = default
    )
    {
        await using NpgsqlCommand command = SetTenant(connection);
        await command.ExecuteNonQueryAsync(cancellationToken);
    }

    private NpgsqlCommand SetTenant(DbConnection connection) =>
        new("SELECT set_config('app.tenant', $1, false)", (NpgsqlConnection)connection)
        {
            Parameters = { new() { Value = http.HttpContext?.User.FindFirstValue("tenant") ?? "" } },
        };
}
