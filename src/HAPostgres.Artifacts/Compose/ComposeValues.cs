using System.Globalization;
using YamlDotNet.Core.Events;

namespace HAPostgres.Artifacts.Compose;

/// <summary>How compose files spell values.</summary>
internal static class ComposeValues
{
    /// <summary>Powers of 1024, as docker reads them.</summary>
    private static readonly string[] s_sizeUnits = ["B", "kB", "MB", "GB", "TB"];

    /// <returns>Null for what is spelled as everywhere in YAML.</returns>
    public static Scalar? Write(object value) =>
        value switch
        {
            // "$NAME" would be replaced by the operator's environment.
            string text => YamlText.Quoted(text.Replace("$", "$$", StringComparison.Ordinal)),
            // Go knows neither "min" nor "d".
            TimeSpan { Milliseconds: 0 } seconds => YamlText.Quoted(FormattableString.Invariant($"{seconds.TotalSeconds}s")),
            TimeSpan duration => YamlText.Quoted(FormattableString.Invariant($"{duration.TotalMilliseconds}ms")),
            MemorySize size => YamlText.Quoted(WithUnit(size.Bytes)),
            decimal cpus => YamlText.Quoted(cpus.ToString("0.###", CultureInfo.InvariantCulture)),
            // As people read permission bits: in octal.
            UnixFileMode mode => YamlText.Plain($"0{Convert.ToString((int)mode, 8)}"),
            _ => null,
        };

    private static string WithUnit(long bytes)
    {
        int power = 0;
        for (; bytes != 0 && bytes % 1024 == 0 && power < s_sizeUnits.Length - 1; power++)
            bytes /= 1024;
        return FormattableString.Invariant($"{bytes}{s_sizeUnits[power]}");
    }
}
