using System.Text.RegularExpressions;

namespace HAPostgres.Client;

/// <summary>Recognizes statements that the client must not repeat or interrupt. A false match only turns off a retry.</summary>
internal static partial class SqlText
{
    private const RegexOptions Options = RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture | RegexOptions.Singleline;

    public static bool EndsTransaction(string sql) => TransactionEnd().IsMatch(Code(sql));

    /// <summary>Whether a command outside a transaction can keep a part of its work after an error.</summary>
    public static bool CommitsInSteps(string sql) => EndsTransaction(sql) || Steps().IsMatch(Code(sql));

    public static bool SetsTransaction(string sql) => TransactionMode().IsMatch(Code(sql));

    /// <summary>Whether a command may leave settings, temporary objects or locks in its session.</summary>
    public static bool ChangesSession(string sql) => SessionStatement().IsMatch(Code(sql)) || SessionCode().IsMatch(sql);

    public static bool CatchesLockErrors(string sql) => Handler().IsMatch(sql);

    /// <summary>A table defines a type, too, but Npgsql does not load table types by default.</summary>
    public static bool ChangesTypes(string sql) => TypeChange().IsMatch(sql);

    private static string Code(string sql) => Quoted().Replace(sql, " ");

    // An unterminated token extends to the end, which keeps the time linear.
    [GeneratedRegex(
        """
            --[^\r\n]* | /\*.*?(\*/|\z) | "[^"]*"? | \bE'(?>[^'\\]+|\\.|'')*'? | '[^']*'?
            | (?<![\w$])(?<tag>\$(?!\d)\w*\$).*?(\k<tag>|\z)
            """,
        Options | RegexOptions.IgnorePatternWhitespace,
        matchTimeoutMilliseconds: 60_000
    )]
    private static partial Regex Quoted();

    [GeneratedRegex(@"(^|;|\*/)\s*(COMMIT|END|ROLLBACK|ABORT|PREPARE\s+TRANSACTION)\b", Options | RegexOptions.NonBacktracking)]
    private static partial Regex TransactionEnd();

    [GeneratedRegex(@"(^|;|\*/)\s*(CALL|DO)\b|\bCONCURRENTLY\b", Options | RegexOptions.NonBacktracking)]
    private static partial Regex Steps();

    [GeneratedRegex(@"(^|;|\*/)\s*(SET|RESET|SELECT|CALL|PREPARE|DECLARE|LOAD)\b", Options | RegexOptions.NonBacktracking)]
    private static partial Regex SessionStatement();

    [GeneratedRegex(@"\b(TEMP|TEMPORARY|pg_temp|set_config)\b|\bDO\b.*\b(SET|PERFORM|CALL)\b", Options | RegexOptions.NonBacktracking)]
    private static partial Regex SessionCode();

    [GeneratedRegex(@"\bSET\s+TRANSACTION\b", Options | RegexOptions.NonBacktracking)]
    private static partial Regex TransactionMode();

    [GeneratedRegex(
        @"\bEXCEPTION\b.*\b(OTHERS|lock_not_available|object_not_in_prerequisite_state|55P03|55000)\b",
        Options | RegexOptions.NonBacktracking
    )]
    private static partial Regex Handler();

    [GeneratedRegex(@"\b((CREATE|ALTER|DROP)\s+(TYPE|DOMAIN|EXTENSION)|CREATE\s+DATABASE)\b", Options | RegexOptions.NonBacktracking)]
    private static partial Regex TypeChange();
}
