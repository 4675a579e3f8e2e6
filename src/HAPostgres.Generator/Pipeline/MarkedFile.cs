using System.Text;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;

namespace HAPostgres.Generator.Pipeline;

internal enum FileRole
{
    Manifest,
    Overlay,
}

/// <summary>A file that the build handed to the compiler as part of a cluster.</summary>
/// <param name="Text">Null where the file cannot be read.</param>
/// <param name="OverlayPath">The overlay that the build's environment asks for; empty without an environment.</param>
internal sealed record MarkedFile(string Path, FileRole Role, string? Text, string OverlayPath, string RootNamespace)
{
    private const string RoleKey = "build_metadata.AdditionalFiles.HAPostgresRole";
    private const string OverlayKey = "build_metadata.AdditionalFiles.HAPostgresOverlay";
    private const string NamespaceKey = "build_property.RootNamespace";

    public static bool IsMarked(AdditionalText file, AnalyzerConfigOptionsProvider options) => RoleOf(file, options) is not null;

    public static MarkedFile Read(AdditionalText file, AnalyzerConfigOptionsProvider options, CancellationToken cancellation) =>
        new(
            file.Path,
            RoleOf(file, options) ?? FileRole.Manifest,
            TextOf(file, cancellation),
            Value(options.GetOptions(file), OverlayKey),
            Value(options.GlobalOptions, NamespaceKey)
        );

    public MarkedFile? FindOverlay(EquatableArray<MarkedFile> overlays) =>
        OverlayPath.Length == 0 ? null : overlays.FirstOrDefault(o => string.Equals(o.Path, OverlayPath, StringComparison.Ordinal));

    /// <returns>Null where the file cannot be read.</returns>
    public ManifestFile? ToManifestFile() => Text is null ? null : new ManifestFile(Path, Text);

    /// <summary>Returns the text that <see cref="ManifestFile.Read"/> would return. A generator cannot read the bytes itself.</summary>
    private static string? TextOf(AdditionalText file, CancellationToken cancellation)
    {
        if (file.GetText(cancellation) is not { } source)
            return null;
        string text = source.ToString(new(0, Math.Min(source.Length, ManifestFile.MaxLength + 1)));
        // If a file is not valid UTF-8, Roslyn decodes it with replacement characters or with the system's code page.
        return source.Encoding switch
        {
            null => text,
            var encoding when text.Length > ManifestFile.MaxLength || encoding.GetPreamble().Length > 0 => text,
            UTF8Encoding { DecoderFallback: DecoderReplacementFallback } => text.Replace('\uFFFD', FileEncoding.Invalid),
            UTF8Encoding or UnicodeEncoding => text,
            var codePage => FileEncoding.Decode(codePage.GetBytes(text)),
        };
    }

    private static FileRole? RoleOf(AdditionalText file, AnalyzerConfigOptionsProvider options) =>
        Value(options.GetOptions(file), RoleKey) switch
        {
            "Manifest" => FileRole.Manifest,
            "Overlay" => FileRole.Overlay,
            _ => null,
        };

    private static string Value(AnalyzerConfigOptions options, string key) => options.TryGetValue(key, out string? value) ? value : "";
}
