using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;

namespace HAPostgres.Client.Analyzers;

/// <summary>What a statement leaves behind in its session.</summary>
/// <param name="Subject">Its name, for the message.</param>
/// <param name="Instead">What does the same within a transaction.</param>
/// <param name="Undo">A pattern of the statement that takes it away again; null where that does not help after an error.</param>
internal sealed record SessionNeed(DiagnosticDescriptor Rule, string Subject, string Instead, string? Undo = null)
{
    private const string Lock = "PG_ADVISORY_LOCK";
    private const string TryLock = "PG_TRY_ADVISORY_LOCK";

    public static SessionNeed? Of(string[] words) =>
        words switch
        {
            ["LISTEN", ..] => new(ApplicationRules.Listen, "", ""),
            ["SET", _, _, ..] => OfSetting(SettingIn(words)),
            ["PREPARE", not "TRANSACTION", ..] => new(
                ApplicationRules.Prepare,
                words[1],
                "use NpgsqlCommand.PrepareAsync, which PgBouncer supports",
                $"DEALLOCATE[^;]{{0,2000}}({Regex.Escape(words[1])}|ALL)"
            ),
            ["DECLARE", var cursor, ..] when Follows(words, "WITH", "HOLD") => new(
                ApplicationRules.Cursor,
                cursor,
                "remove WITH HOLD and read the cursor in one transaction",
                $"CLOSE\\s+({Regex.Escape(cursor)}|ALL)"
            ),
            ["CREATE", ..] => OfTable(words),
            _ => OfFunction(words),
        };

    private static SessionNeed? OfSetting(string? name) =>
        name is null
            ? null
            : new(
                ApplicationRules.Setting,
                name,
                "use SET LOCAL in a transaction",
                $"RESET\\s+({Regex.Escape(name)}|ALL)|SET\\s+{Regex.Escape(name)}\\s*((=|TO)\\s*)?(DEFAULT|NONE)"
            );

    /// <returns>The name of a setting that lasts longer than the transaction; null for others.</returns>
    private static string? SettingIn(string[] words)
    {
        int first = words[1] == "SESSION" && words[2] is not ("AUTHORIZATION" or "CHARACTERISTICS") ? 2 : 1;
        string name = words[first] switch
        {
            "LOCAL" or "TRANSACTION" or "CONSTRAINTS" => "",
            "TIME" => "TimeZone",
            "NAMES" => "client_encoding",
            "SCHEMA" => "search_path",
            "ROLE" => "ROLE",
            "SESSION" => $"SESSION {words[2]}",
            _ => string.Concat(words.Skip(first).TakeWhile(static w => w is not ("=" or "TO"))).Trim('"').ToLowerInvariant(),
        };
        return name.Length == 0 || name.Contains(Sql.Gap) || words[^1] is "DEFAULT" or "NONE" ? null : name;
    }

    private static SessionNeed? OfTable(string[] words)
    {
        int table = Array.IndexOf(words, "TABLE");
        if (table is < 2 or > 3 || words[table - 1] is not ("TEMP" or "TEMPORARY"))
            return null;
        string name = words.Skip(table + 1).SkipWhile(static w => w is "IF" or "NOT" or "EXISTS").FirstOrDefault() ?? "";
        return name.Length == 0 || words.Any(static w => w[0] == Sql.Gap) || Follows(words, "COMMIT", "DROP")
            ? null
            : new(
                ApplicationRules.TemporaryTable,
                name.ToLowerInvariant(),
                "create the table with ON COMMIT DROP",
                $"DROP\\s+TABLE[^;]{{0,2000}}{Regex.Escape(name)}"
            );
    }

    private static SessionNeed? OfFunction(string[] words)
    {
        for (int i = 0; i < words.Length - 1; i++)
        {
            if (words[i + 1] != "(")
                continue;
            if (words[i] is Lock or TryLock or $"{Lock}_SHARED" or $"{TryLock}_SHARED")
            {
                string function = words[i].ToLowerInvariant();
                return new(
                    ApplicationRules.AdvisoryLock,
                    function,
                    $"use {function.Replace("advisory", "advisory_xact")} in a transaction"
                );
            }
            if (words[i] == "SET_CONFIG" && IsForSession(words.Skip(i + 2)) && words[i + 2].StartsWith("'", StringComparison.Ordinal))
                return OfSetting(words[i + 2].Trim('\'')) is { } need
                    ? need with
                    {
                        Instead = "call set_config in a transaction, with true as the third argument",
                    }
                    : null;
        }
        return null;
    }

    /// <summary>Whether the last argument of set_config says so.</summary>
    private static bool IsForSession(IEnumerable<string> arguments)
    {
        int depth = 0;
        string last = "";
        foreach (string word in arguments)
        {
            depth += word switch
            {
                "(" => 1,
                ")" => -1,
                _ => 0,
            };
            if (depth < 0)
                break;
            last = word;
        }
        return last == "FALSE";
    }

    private static bool Follows(string[] words, string first, string second)
    {
        int i = Array.IndexOf(words, first);
        return i >= 0 && i + 1 < words.Length && words[i + 1] == second;
    }
}
