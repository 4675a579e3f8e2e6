using System.Text.RegularExpressions;

namespace HAPostgres.Names;

/// <summary>
/// Creates regular expressions with a timeout. .NET Standard has no non-backtracking engine, so write each pattern to run in linear time;
/// the timeout only limits the damage of a pattern that does not.
/// </summary>
internal static class Patterns
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    public static Regex Create(string pattern, RegexOptions options = RegexOptions.None) =>
        new Regex(pattern, options | RegexOptions.CultureInvariant, matchTimeout: s_timeout);
}
