using System.Text.RegularExpressions;
using HAPostgres.Names;

namespace HAPostgres.Parameters;

/// <summary>Names of the C library's locales.</summary>
internal static class LibcLocale
{
    private static readonly Regex s_utf8 = Patterns.Create(@"\.[uU][tT][fF]-?8(?=@|\z)");

    /// <summary>Parameters that may have one of any language. Messages stay English: Patroni and <c>logs</c> read them.</summary>
    public static IReadOnlyList<string> Parameters { get; } = ["lc_monetary", "lc_numeric", "lc_time"];

    /// <summary>As the library looks for it: "de_DE.UTF-8" is "de_DE.utf8".</summary>
    public static string Normal(string name) => s_utf8.Replace(name, ".utf8");

    /// <summary>Whether it needs no package.</summary>
    public static bool IsBuiltIn(string name) => Normal(name) is "C" or "POSIX" or "C.utf8";
}
