namespace HAPostgres.Parameters;

/// <summary>The schemas that extensions create.</summary>
internal static class ExtensionSchemas
{
    /// <summary>The schemas that the extension is known to create. There can be more, unless <see cref="AreKnown"/>.</summary>
    public static IEnumerable<string> Of(string extension, int version) =>
        s_complete.TryGetValue(extension, out string[]? schemas) ? schemas
        : DebianPackages.Of(version)?.SchemaOf(extension) is { } schema and not "pg_catalog" ? [schema]
        : [];

    public static bool AreKnown(string extension, int version) =>
        s_complete.ContainsKey(extension) || ImageInventory.Of(version)?.HasExtension(extension) == true;

    /// <summary>A control file lists at most one schema, but the extension's script can create any.</summary>
    private static readonly Dictionary<string, string[]> s_complete = new(StringComparer.Ordinal)
    {
        ["pg_cron"] = ["cron"],
        ["pg_partman"] = [],
        ["pg_repack"] = ["repack"],
        ["pgaudit"] = [],
        ["postgis"] = [],
        ["postgis_raster"] = [],
        ["postgis_tiger_geocoder"] = ["tiger", "tiger_data"],
        ["postgis_topology"] = ["topology"],
        ["vector"] = [],
    };
}
