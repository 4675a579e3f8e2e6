using Microsoft.Extensions.Diagnostics.HealthChecks;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>Units of work that are one statement.</summary>
internal static class Statements
{
    public static Task<object?> RunAsync(this HAPostgresDataSource database, string statement) =>
        database.RunAsync((connection, cancel) => AskAsync(connection, statement, cancel), TestContext.Current.CancellationToken);

    /// <summary>Runs the health check with a timeout that a busy machine does not reach.</summary>
    public static Task<HealthCheckResult> CheckHealthAsync(this HAPostgresDataSource database)
    {
        ClusterHealthCheck check = new(database) { Timeout = TimeSpan.FromMinutes(1) };
        return check.CheckHealthAsync(new() { Registration = new("postgres", check, null, null) }, TestContext.Current.CancellationToken);
    }

    public static async Task<object?> AskAsync(this NpgsqlConnection connection, string statement, CancellationToken cancel)
    {
        await using NpgsqlCommand command = new(statement, connection);
        return await command.ExecuteScalarAsync(cancel);
    }
}
