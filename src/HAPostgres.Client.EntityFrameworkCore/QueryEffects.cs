using System.Data.Common;
using System.Text.RegularExpressions;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>Asks the planner whether a query can have an effect. A read-only transaction permits some, such as notifications.</summary>
internal static partial class QueryEffects
{
    /// <summary>PostgreSQL inlines a WITH query only if it neither writes nor calls a volatile function, even in a view.</summary>
    public static async Task<bool> ArePossibleAsync(DbCommand query, NpgsqlConnection connection, bool async, CancellationToken cancel)
    {
        string text = Harmless().Replace(query.CommandText.TrimEnd().TrimEnd(';'), static call => StandIn(call.Groups["name"].Value));
        using NpgsqlCommand plan = new($"EXPLAIN WITH hapostgres_query AS ({text}\n) SELECT FROM hapostgres_query", connection);
        foreach (NpgsqlParameter parameter in query.Parameters)
            plan.Parameters.Add(parameter.Clone());
        try
        {
            return $"{await plan.ScalarAsync(async, cancel).ConfigureAwait(false)}".Contains(
                "CTE Scan on hapostgres_query",
                StringComparison.Ordinal
            );
        }
        catch (PostgresException e) when (e.SqlState is PostgresErrorCodes.SyntaxError or PostgresErrorCodes.FeatureNotSupported)
        {
            // The command is not a single SELECT.
            return true;
        }
    }

    /// <summary>The start of a call that is not volatile, for a volatile function without an effect.</summary>
    private static string StandIn(string function) =>
        function.ToLowerInvariant() switch
        {
            "random" => "pi(",
            "clock_timestamp" => "now(",
            "pg_sleep" => "abs(",
            "pg_is_in_recovery" => "bool(0",
            _ => "uuid_in(NULL",
        };

    [GeneratedRegex(
        @"(?<![\w.$])((?<name>random|clock_timestamp|pg_is_in_recovery|gen_random_uuid|uuidv[47])\((?=\))|(?<name>pg_sleep)\()",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 60_000
    )]
    private static partial Regex Harmless();
}
