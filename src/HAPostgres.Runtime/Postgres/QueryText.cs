using System.Text.RegularExpressions;

namespace HAPostgres.Runtime.Postgres;

/// <summary>Makes text that an application has chosen safe to print.</summary>
internal static partial class QueryText
{
    /// <summary>Removes string constants and comments, which can contain passwords.</summary>
    public static string Redact(string sql)
    {
        string text = Tokens()
            .Replace(sql, static token => token.Value[0] switch
                {
                    '\'' or '$' => "'...'",
                    '-' or '/' => " ",
                    _ => token.Value,
                });
        return string.Join(' ', text.Split([' ', '\t', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries));
    }

    // A token that is truncated, dollar-quoted or nested, or that has a backslash, extends to the end of the statement.
    [GeneratedRegex(
        """
            [a-zA-Z_\x80-\uffff][a-zA-Z_0-9$\x80-\uffff]* | "[^"]*"
            | ('[^'\\]*')+ | '.* | \$(?![0-9]).*
            | --[^\r\n]* | /\*((?!/\*).)*?\*/ | /\*.*
            """,
        RegexOptions.Singleline | RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 5000
    )]
    private static partial Regex Tokens();
}
