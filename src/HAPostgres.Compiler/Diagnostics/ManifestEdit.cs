using System.Collections;
using System.Globalization;

namespace HAPostgres;

/// <summary>One change to a manifest.</summary>
/// <param name="Path">A path such as <c>etcd.members[1].host</c>. The index <c>[+]</c> is a new last item of a list.</param>
/// <param name="Json">The new value. If it and <see cref="NewName"/> are null, the edit removes the value.</param>
internal sealed record ManifestEdit(string Path, string? Json)
{
    public const string NewItem = "[+]";

    /// <summary>The corrected name of a misspelled key, which keeps its value.</summary>
    public string? NewName { get; init; }

    private bool IsAddition => Path.EndsWith(NewItem, StringComparison.Ordinal);

    /// <summary>Whether this edit replaces a value that an earlier edit has changed, or restores a value that it has removed.</summary>
    public bool Undoes(ManifestEdit earlier) =>
        !IsAddition && (Path == earlier.Path || Contains(Path, earlier.Path) || Contains(earlier.Path, Path));

    /// <summary>The edit as an instruction.</summary>
    public override string ToString() =>
        NewName is not null ? $"rename {Path} to {NewName}"
        : Json is null ? $"remove {Path}"
        : IsAddition ? $"add {Json} to {Path.Substring(0, Path.Length - NewItem.Length)}"
        : $"set {Path} to {Json}";

    /// <summary>Writes a value as a manifest does.</summary>
    public static string ToJson(object value) =>
        value switch
        {
            bool truth => truth ? "true" : "false",
            int or long or decimal or double => Convert.ToString(value, CultureInfo.InvariantCulture),
            IEnumerable items and not string => $"[{string.Join(", ", items.Cast<object>().Select(ToJson))}]",
            _ => $"\"{string.Concat(value.ToString().Select(Escape))}\"",
        };

    /// <summary>Writes an object, without the properties that are null.</summary>
    public static string ObjectOf(params (string Name, object? Value)[] properties) =>
        "{ "
        + $"{string.Join(", ", properties.Where(static p => p.Value is not null).Select(static p => $"\"{p.Name}\": {ToJson(p.Value!)}"))}"
        + " }";

    /// <summary>Whether the second path is below the first.</summary>
    public static bool Contains(string outer, string inner) =>
        inner.Length > outer.Length && inner[outer.Length] is '.' or '[' && inner.StartsWith(outer, StringComparison.Ordinal);

    private static string Escape(char c) =>
        c is '"' or '\\' ? $"\\{c}"
        : c is < ' ' or SourceText.Replacement ? $"\\u{(int)c:x4}"
        : c.ToString();
}
