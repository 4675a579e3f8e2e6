using System.Text.RegularExpressions;

namespace HAPostgres.Runtime.Output;

internal static partial class PlainText
{
    /// <summary>Makes the control characters in text that an application has chosen visible, so that a terminal ignores them.</summary>
    public static string Escape(string text) => Controls().Replace(text, static c => $"\\u{(int)c.Value[0]:x4}");

    [GeneratedRegex(@"[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]", RegexOptions.None, matchTimeoutMilliseconds: 5000)]
    private static partial Regex Controls();
}
