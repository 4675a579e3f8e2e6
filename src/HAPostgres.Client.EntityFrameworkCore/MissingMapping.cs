namespace HAPostgres.Client;

/// <summary>The provider applies its enum mappings and plugins only to a data source that it builds itself.</summary>
internal static class MissingMapping
{
    private const string Advice =
        " If the context uses MapEnum or a plugin such as UseNodaTime, UseNetTopologySuite or UseVector, repeat that call for the data "
        + "source: builder.AddHAPostgres(database, npgsql => npgsql.UseNodaTime()).";

    /// <returns>An exception of the same type with advice if Npgsql may have no mapping for a type, or null.</returns>
    public static Exception? Explain(Exception? error)
    {
        // EnableDetailedErrors wraps the exception of Npgsql.
        bool isWrapped = error?.GetType() == typeof(InvalidOperationException);
        if (
            (isWrapped ? error!.InnerException : error) is not InvalidCastException { Message: var text }
            || text.EndsWith(Advice, StringComparison.Ordinal)
            || text.Split('\'') is not ["Writing values of type " or "Reading as ", var type, ..]
            || !TypesIn(type).Any(NeedsMapping)
        )
            return null;
        string message = $"{text.TrimEnd('.')}.{Advice}";
        return isWrapped ? new InvalidOperationException(message, error) : new InvalidCastException(message, error);
    }

    /// <summary>The type and its type arguments, from a name such as <c>List`1[[Mood, Shop]]</c> or <c>Mood[]</c>.</summary>
    private static IEnumerable<string> TypesIn(string fullName) =>
        fullName.Split('[').Select(static part => part.Split(',', ']')[0]).Where(static name => name.Length > 0);

    private static bool NeedsMapping(string type) =>
        type.Split('.')[0] is not ("System" or "NpgsqlTypes") || Type.GetType(type) is { IsEnum: true };
}
