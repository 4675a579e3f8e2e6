using System.Collections.Concurrent;

namespace HAPostgres.Parameters;

/// <summary>What the product's own image of a version holds, read off that image.</summary>
internal sealed class ImageInventory
{
    private static readonly ConcurrentDictionary<int, ImageInventory> s_known = new();

    private readonly ILookup<string, string> _names;
    private readonly ConcurrentDictionary<string, HashSet<string>> _sets = new(StringComparer.Ordinal);

    private readonly int _version;

    private ImageInventory(int version)
    {
        _version = version;
        // The image of version 16 has the same Debian release as that of version 17, which removed two modules and added none.
        string[] removed = version == 16 ? ["adminpack", "old_snapshot"] : [];
        _names = EmbeddedTable
            .Read($"image-{DebianPackages.CatalogVersion(version)}.tsv")
            .Concat(removed.SelectMany(static name => new string[][] { ["extension", name], ["library", name] }))
            .ToLookup(static row => row[0], static row => row[1], StringComparer.Ordinal);
    }

    public IEnumerable<string> Libraries => _names["library"];

    public IEnumerable<string> Extensions => _names["extension"];

    public IEnumerable<string> TimeZones => _names["timezone"];

    public IEnumerable<string> TimeZoneAbbreviations => _names["timezone abbreviations"];

    public IEnumerable<string> TextSearchConfigurations => _names["text search configuration"];

    /// <summary>Those that Debian has.</summary>
    public static IReadOnlyList<int> Versions { get; } = [15, 17, 18];

    /// <returns>Null for a version without an image.</returns>
    public static ImageInventory? Of(int version) =>
        ParameterCatalog.Versions.Contains(version) ? s_known.GetOrAdd(version, static v => new ImageInventory(v)) : null;

    public bool HasExtension(string name) => Set("extension", StringComparer.Ordinal).Contains(name);

    /// <summary>Whether the library ICU knows the language, by its code.</summary>
    public bool HasLanguage(string code) => Set("icu language", LibcParsing.IgnoringCase).Contains(code);

    public bool HasOwnLibrary(string name) => Set("library", StringComparer.Ordinal).Contains(name);

    /// <summary>Whether it has the library, or gets it from Debian for who names it.</summary>
    public bool HasLibrary(string name) => HasOwnLibrary(name) || DebianPackages.Of(_version)!.HasLibrary(name);

    /// <summary>PostgreSQL finds the files of time zones without regard to case.</summary>
    public bool HasTimeZone(string name) => Set("timezone", LibcParsing.IgnoringCase).Contains(name);

    private HashSet<string> Set(string kind, StringComparer comparer) =>
        _sets.GetOrAdd(kind, k => new HashSet<string>(_names[k], comparer));
}
