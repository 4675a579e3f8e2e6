using System.Text.RegularExpressions;
using HAPostgres.Objects;
using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Runtime.Workflows.Import;

/// <summary>The fields of hapg_agent/importer/settings.py.</summary>
internal sealed partial record ImporterSettings(
    string Id,
    string Host,
    int Port,
    string User,
    ImporterSettings.Imported[] Databases,
    int Version,
    string[] Members,
    int MemberPort,
    string Superuser,
    string[] ReservedRoles,
    string[] DeclaredRoles,
    bool LogicalWal,
    bool AllowUnencrypted,
    Dictionary<string, string> Parameters,
    Dictionary<string, Dictionary<string, string>> DatabaseParameters
)
{
    public static ImporterSettings Of(ClusterTopology topology, string id, bool deployed)
    {
        (ImportTopology source, PostgresTopology postgres) = (topology.ImportFrom!, topology.Postgres);
        var databases =
            from imported in source.Databases
            join database in postgres.Databases on imported.Name equals database.Name
            let encoding = database.Encoding ?? "UTF8"
            let locale = database.Locale ?? (encoding == "UTF8" ? "C.UTF-8" : "C")
            let options = DeclaredLocale.Options(database with { Template = "template0" })
            select new Imported(
                database.Name,
                imported.SourceName,
                database.Owner,
                encoding,
                locale,
                database.ConnectionLimit ?? -1,
                options
            );
        return new(
            id,
            source.Host,
            source.Port,
            source.User,
            [.. databases],
            postgres.Version,
            Members: deployed ? [.. topology.Patroni.Members.Select(m => $"{m.Name}.{topology.Domain}")] : [],
            postgres.Port,
            postgres.Superuser,
            ReservedRoles: [.. RolePassword.Own(topology).Select(static r => r.Role)],
            DeclaredRoles: [.. postgres.Roles.Select(static r => r.Name)],
            LogicalWal: string.Equals(postgres.FindParameter("wal_level")?.Value, "logical", StringComparison.OrdinalIgnoreCase),
            source.AllowUnencrypted,
            ByName(postgres.Parameters),
            postgres.Databases.Where(d => source.Includes(d.Name)).ToDictionary(static d => d.Name, static d => ByName(d.Settings))
        );
    }

    /// <summary>Tuning parameters are omitted, because a change of the settings restarts the service and an incomplete copy.</summary>
    private static Dictionary<string, string> ByName(IEnumerable<PostgresParameter> parameters) =>
        parameters.Where(static p => Relevant().IsMatch(p.Name)).ToDictionary(static p => p.Name.ToLowerInvariant(), static p => p.Value);

    /// <summary>The parameters that importer/parameters.py compares, and those that the trial restore needs for extensions.</summary>
    [GeneratedRegex(
        @"^(timezone|datestyle|intervalstyle|extra_float_digits|bytea_output|xmlbinary|lc_|default_text_search_config"
            + "|search_path|default_transaction_(isolation|deferrable)|standard_conforming_strings|backslash_quote|array_nulls"
            + "|transform_null_equals|xmloption|row_security|lo_compat_privileges|quote_all_identifiers|gin_fuzzy_search_limit"
            + @"|shared_preload_libraries|max_locks_per_transaction|\w+\.)",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant,
        matchTimeoutMilliseconds: 1000
    )]
    private static partial Regex Relevant();

    internal sealed record Imported(
        string Name,
        string SourceName,
        string Owner,
        string Encoding,
        string Locale,
        long ConnectionLimit,
        string Options
    );
}
