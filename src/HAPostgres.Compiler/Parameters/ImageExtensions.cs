using System.Collections.Concurrent;
using HAPostgres.Names;

namespace HAPostgres.Parameters;

/// <summary>The extensions that the product's own image can create, and those that must be loaded when PostgreSQL starts.</summary>
internal static class ImageExtensions
{
    /// <summary>By their own manuals; the library of each has the extension's name.</summary>
    private static readonly string[] s_preloaded = Words(
        """
        citus pg_cron pgautofailover pgnodemx pg_qualstats pg_search pg_squeeze pg_stat_kcache pg_stat_monitor pg_stat_statements pg_tle
        pg_wait_sampling pgaudit pglogical pgsodium timescaledb pg_rewrite pg_stat_log pg_textsearch
        """
    );

    /// <summary>By their own manuals, too: they are created without their library, and most of what they are for does not happen.</summary>
    private static readonly string[] s_idle = Words("credcheck pg_net set_user");

    /// <summary>Others that many images have.</summary>
    private static readonly string[] s_known = Words(
        """
        address_standardizer address_standardizer_data_us age anon citus_columnar documentdb duckdb_fdw h3 h3_postgis hll http hypopg
        ip4r jsquery mongo_fdw mysql_fdw ogr_fdw oracle_fdw orafce periods pg_background pg_bigm pg_duckdb pg_graphql pg_hashids
        pg_hint_plan pg_ivm pg_jsonschema pg_partman pg_permissions pg_profile pg_repack pg_similarity pg_tde pg_uuidv7 pgjwt pgml pgmq pgq
        pgroonga pgrouting pgtap plperl plperlu pllua plluau plpgsql_check plprofiler plpython3u plr pltcl pltclu plv8 pointcloud
        postgis postgis_raster postgis_sfcgal postgis_tiger_geocoder postgis_topology prefix q3c redis_fdw rum semver sqlite_fdw
        system_stats table_log tds_fdw temporal_tables timescaledb_toolkit unit vchord vector vectors vectorscale wrappers zhparser
        """
    );

    /// <summary>Projects whose extension has another name than they.</summary>
    private static readonly Dictionary<string, string> s_projects = new(StringComparer.Ordinal)
    {
        ["pg_vector"] = "vector",
        ["plperl5"] = "plperl",
        ["plpython"] = "plpython3u",
        ["plpython3"] = "plpython3u",
        ["plpythonu"] = "plpython3u",
        ["pgvector"] = "vector",
        ["postgis3"] = "postgis",
        ["postgresql-hll"] = "hll",
        ["postgresql_anonymizer"] = "anon",
        ["timescale"] = "timescaledb",
    };

    /// <summary>Those that are there, and those that Debian has for who names them.</summary>
    /// <returns>None for a version without an image.</returns>
    public static IReadOnlyList<string> Of(int version) =>
        [.. ImageInventory.Of(version)?.Extensions ?? [], .. DebianPackages.Of(version)?.Extensions ?? []];

    /// <returns>The extension that certainly is meant: a project's name, or the same letters. Null if the name may be right.</returns>
    public static string? Meant(string extension, int version) =>
        s_projects.TryGetValue(extension, out string? name) ? name
        : Known(version).Contains(extension) ? null
        : Known(version).FirstOrDefault(e => Letters(e) == Letters(extension));

    /// <returns>A known extension that differs by one letter. This is a guess: a custom image may have both.</returns>
    public static string? Similar(string extension, int version) =>
        extension.Length > 5 && !Known(version).Contains(extension) ? Known(version).FirstOrDefault(e => IsSlip(extension, e)) : null;

    private static HashSet<string> Known(int version) =>
        s_names.GetOrAdd(version, static v => [.. s_preloaded, .. s_idle, .. s_known, .. ImageInventory.Of(v)?.Extensions ?? []]);

    /// <summary>All names that are known of a version.</summary>
    private static readonly ConcurrentDictionary<int, HashSet<string>> s_names = new();

    private static bool IsSlip(string extension, string known) =>
        known.Length > 5 && known[0] == extension[0] && new EditDistance().Between(extension, known, 1) is not null;

    /// <summary>As <see cref="Meant"/>, of a library. Those of most extensions have their name.</summary>
    public static string? MeantLibrary(string library, int version) =>
        library switch
        {
            "postgis" => "postgis-3",
            "plpython3" => null,
            "plpython" or "plpythonu" => "plpython3",
            _ => Meant(library, version),
        };

    private static string Letters(string name) => name.Replace("_", "").Replace("-", "");

    /// <summary>Whether it can be used without its library, and does next to nothing.</summary>
    public static bool IsIdleWithoutLibrary(string extension) => s_idle.Contains(extension);

    /// <summary>Whether it does nothing, or fails, unless shared_preload_libraries has its library.</summary>
    public static bool NeedsLibrary(string extension) => s_preloaded.Contains(extension) || IsIdleWithoutLibrary(extension);

    /// <summary>What has to be loaded for them, and for the extensions that are created with them.</summary>
    public static IEnumerable<string> LibrariesOf(IEnumerable<string> extensions) =>
        extensions.Select(static e => e == "pglogical_ticker" ? "pglogical" : e).Where(NeedsLibrary).Distinct();

    private static string[] Words(string text) => text.Split([' ', '\n', '\r'], StringSplitOptions.RemoveEmptyEntries);
}
