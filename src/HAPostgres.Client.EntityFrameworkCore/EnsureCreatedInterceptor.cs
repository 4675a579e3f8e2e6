using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace HAPostgres.Client;

/// <summary>
/// Leaves the schema hapostgres out where the provider asks whether a database has tables: EnsureCreated makes none in one that has any.
/// The class that asks is internal.
/// </summary>
internal sealed class EnsureCreatedInterceptor : DbCommandInterceptor
{
    private const string LeftOut = "ns.nspname NOT IN ('pg_catalog', 'information_schema'";

    public override DbCommand CommandInitialized(CommandEndEventData eventData, DbCommand result)
    {
        if (eventData is { CommandSource: CommandSource.Unknown, ExecuteMethod: DbCommandMethod.ExecuteScalar })
            result.CommandText = result.CommandText.Replace(LeftOut, LeftOut + ", 'hapostgres'", StringComparison.Ordinal);
        return result;
    }
}
