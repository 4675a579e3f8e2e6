using System.Text.RegularExpressions;

namespace HAPostgres.Runtime.Secrets;

/// <summary>What PostgreSQL keeps of a password. With it a role can have one that the operator does not know.</summary>
internal static partial class ScramVerifier
{
    /// <summary>Exactly: PostgreSQL takes what is nearly one for the password itself.</summary>
    public static bool Is(string? value) => value is not null && Form().IsMatch(value);

    [GeneratedRegex(
        @"\ASCRAM-SHA-256\$[1-9][0-9]{0,8}:([A-Za-z0-9+/]{4})+([A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?"
            + @"\$[A-Za-z0-9+/]{43}=:[A-Za-z0-9+/]{43}=\z",
        RegexOptions.None,
        matchTimeoutMilliseconds: 5000
    )]
    private static partial Regex Form();
}
