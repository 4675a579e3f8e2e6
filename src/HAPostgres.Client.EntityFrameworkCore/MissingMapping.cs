namespace HAPostgres.Client;

/// <summary>The provider applies its enum mappings and plugins only to a data source that it builds itself.</summary>
internal static class MissingMapping
{
    private const string Advice =
        " If the context uses MapEnum or a plugin such as UseNodaTime, UseNetTopologySuite or UseVector, repeat that call for the data "
        + "source: builder.AddHAPostgres(database, npgsql => npgsql.UseNodaTime()).";

    /// <returns>The error with advice if Npgsql has no mapping for a type, or null.</returns>
    public static InvalidCastException? Explain(Exception? error) =>
        (error is InvalidOperationException ? error.InnerException : error) is InvalidCastException { Message: var text }
        && (text.StartsWith("Writing values of '", StringComparison.Ordinal) || text.StartsWith("Reading as '", StringComparison.Ordinal))
        && !text.EndsWith(Advice, StringComparison.Ordinal)
            ? new($"{text.TrimEnd('.')}.{Advice}", error)
            : null;
}
