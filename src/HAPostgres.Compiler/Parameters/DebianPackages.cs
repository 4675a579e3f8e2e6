using System.Collections.Concurrent;

namespace HAPostgres.Parameters;

/// <summary>Extensions, libraries and locales that Debian has beside PostgreSQL's own (build/extension-packages.sh).</summary>
internal sealed class DebianPackages
{
    private static readonly ConcurrentDictionary<int, DebianPackages> s_known = new();

    private readonly Dictionary<string, string> _extensions;
    private readonly Dictionary<string, string> _libraries;
    private readonly Dictionary<string, string> _locales;
    private readonly ILookup<string, string> _schemas;
    private readonly ILookup<string, string> _versions;

    private DebianPackages(int version)
    {
        int catalog = CatalogVersion(version);
        // The table of version 16 has only the rows that differ from version 17.
        ILookup<string, string[]> rows = new[] { version, catalog }
            .Distinct()
            .SelectMany(static v => EmbeddedTable.Read($"packages-{v}.tsv"))
            .ToLookup(static r => r[0], StringComparer.Ordinal);
        string Package(string[] row) => row[2].Replace($"-{catalog}", $"-{version}");
        _extensions = rows["extension"].ToDictionary(static r => r[1], Package, StringComparer.Ordinal);
        _libraries = rows["library"].ToDictionary(static r => r[1], Package, StringComparer.Ordinal);
        _schemas = rows["schema"].ToLookup(static r => r[1], static r => r[2], StringComparer.Ordinal);
        _versions = rows["versions"].ToLookup(static r => r[1], static r => r[2], StringComparer.Ordinal);
        _locales = rows["locale"].ToDictionary(static r => r[1], static r => r[2], StringComparer.Ordinal);
    }

    public IEnumerable<string> Extensions => _extensions.Keys;

    /// <summary>Those for UTF-8, as <see cref="LibcLocale.Normal"/> has them.</summary>
    public IEnumerable<string> Locales => _locales.Keys;

    /// <returns>Null for a version without an image.</returns>
    public static DebianPackages? Of(int version) =>
        ParameterCatalog.Versions.Contains(version) ? s_known.GetOrAdd(version, static v => new DebianPackages(v)) : null;

    /// <summary>Debian does not package version 16. PGDG names its packages like those of version 17.</summary>
    public static int CatalogVersion(int version) => version == 16 ? 17 : version;

    public bool HasLibrary(string name) => _libraries.ContainsKey(name);

    /// <returns>Null where no package of this table has it.</returns>
    public string? OfExtension(string name) => _extensions.TryGetValue(name, out string? package) ? package : null;

    /// <inheritdoc cref="OfExtension"/>
    public string? OfLocale(string name) => _locales.TryGetValue(LibcLocale.Normal(name), out string? package) ? package : null;

    /// <returns>The schema that the extension's control file requires; null if it requires none.</returns>
    public string? SchemaOf(string extension) => _schemas[extension].FirstOrDefault();

    /// <returns>The versions in which the extension can be created; empty for an unknown extension.</returns>
    public string[] VersionsOf(string extension) => _versions[extension].FirstOrDefault()?.Split(' ') ?? [];

    /// <summary>What the image of a cluster needs beside PostgreSQL's own package, in the order of their names.</summary>
    /// <param name="plugins">Output plugins of its slots.</param>
    public static EquatableArray<string> For(PostgresTopology postgres, IEnumerable<string> plugins)
    {
        PostgresParameter[] ofSessions =
        [
            .. postgres.Roles.SelectMany(static r => r.Settings),
            .. postgres.Databases.SelectMany(static d => d.Settings),
        ];
        string[] extensions = [.. postgres.Databases.SelectMany(static d => d.Extensions)],
            libraries =

            [
                .. PreloadedLibraries.Of(postgres).Select(static l => l.Library),
                PreloadedLibraries.Name(postgres.Setting("archive_library")),
                .. plugins,
                .. ofSessions
                    .Where(static s => s.Name == "session_preload_libraries")
                    .SelectMany(s => IdentifierList.Split(s.Value, postgres.Version) ?? [])
                    .Select(PreloadedLibraries.Name),
            ];
        string[] locales =
        [
            .. postgres
                .Databases.Where(static d => d.LocaleProvider != LocaleProvider.Icu)
                .Select(static d => d.Locale)
                .Concat(LibcLocale.Parameters.Select(p => postgres.FindParameter(p)?.Value))
                .Concat(ofSessions.Where(static s => s.Name.StartsWith("lc_", StringComparison.Ordinal)).Select(static s => s.Value))
                .OfType<string>()
                .Where(static l => !LibcLocale.IsBuiltIn(l)),
        ];
        ImageInventory? own = ImageInventory.Of(postgres.Version);
        // Most clusters need none, and then the table is not read.
        if (
            own is null
            || (locales.Length == 0 && extensions.All(own.HasExtension) && libraries.All(l => l.Length == 0 || own.HasOwnLibrary(l)))
        )
            return [];
        DebianPackages packages = Of(postgres.Version)!;
        return extensions
            .Select(packages.OfExtension)
            .Concat(locales.Select(packages.OfLocale))
            .Concat(libraries.Select(l => packages._libraries.TryGetValue(l, out string? package) ? package : null))
            .OfType<string>()
            .Distinct()
            .OrderBy(static p => p, StringComparer.Ordinal)
            .ToEquatableArray();
    }
}
