using Npgsql;

namespace HAPostgres.Client;

/// <summary>The settings for one port of the cluster.</summary>
/// <param name="Defaults">Returns a new builder with the settings of the manifest and the options.</param>
/// <param name="Configure">The application's changes to the builder.</param>
/// <param name="Options">The options of the database.</param>
/// <param name="MaxWait">How long an open is retried.</param>
/// <param name="MissingSecret">Returns the error to report instead of a failed open, if a missing secret is its cause.</param>
internal sealed record Endpoint(
    Func<NpgsqlDataSourceBuilder> Defaults,
    Action<NpgsqlDataSourceBuilder>? Configure,
    HAPostgresOptions Options,
    TimeSpan MaxWait,
    Func<Exception, Exception?> MissingSecret
)
{
    public TimeSpan SilenceTimeout => Options.SilenceTimeout ?? TimeSpan.FromSeconds(2);

    /// <summary>With its own connection string, an application keeps the wait for a free connection that <c>Timeout</c> sets.</summary>
    public bool WaitsForFreeConnection => Options.ConnectionString is null;
}
