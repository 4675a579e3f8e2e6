namespace HAPostgres.Parameters;

/// <summary>The extension that <c>status --queries</c> reads in the monitor's database.</summary>
internal static class StatementStatistics
{
    public const string Name = "pg_stat_statements";

    public static bool IsLoaded(PostgresTopology postgres) =>
        IsIn(postgres.FindParameter("shared_preload_libraries")?.Value, postgres.Version);

    public static bool IsIn(string? libraries, int version) =>
        IdentifierList.Split(libraries ?? "", version)?.Select(PreloadedLibraries.Name).Contains(Name) == true;
}
