using System.Text.Json;
using System.Text.RegularExpressions;
using HAPostgres.Objects;
using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Runtime.Workflows.Import;

/// <summary>The fields of importer/settings.py.</summary>
internal sealed partial class ImporterSettings(ClusterTopology topology)
{
    public const string RequiredVariable = "HAPG_IMPORT";
    public const string OptionsVariable = "HAPG_IMPORT_OPTIONS";

    private static readonly JsonSerializerOptions s_json = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    /// <summary>The importer of release aade93c3 rejects any other field, and may still be running.</summary>
    public string Required(string id, bool deployed)
    {
        (ImportTopology source, PostgresTopology postgres) = (topology.ImportFrom!, topology.Postgres);
        var databases =
            from imported in source.Databases
            join database in postgres.Databases on imported.Name equals database.Name
            let encoding = database.Encoding ?? "UTF8"
            select new
            {
                database.Name,
                imported.SourceName,
                database.Owner,
                Encoding = encoding,
                Locale = database.Locale ?? (encoding == "UTF8" ? "C.UTF-8" : "C"),
                ConnectionLimit = database.ConnectionLimit ?? -1,
                Options = DeclaredLocale.Options(database with { Template = "template0" }),
            };
        var settings = new
        {
            Id = id,
            source.Host,
            source.Port,
            source.User,
            Databases = databases,
            postgres.Version,
            Members = deployed ? topology.Patroni.Members.Select(m => $"{m.Name}.{topology.Domain}") : [],
            MemberPort = postgres.Port,
            postgres.Superuser,
            ReservedRoles = RolePassword.Own(topology).Select(static r => r.Role),
            DeclaredRoles = postgres.Roles.Select(static r => r.Name),
            LogicalWal = string.Equals(postgres.FindParameter("wal_level")?.Value, "logical", StringComparison.OrdinalIgnoreCase),
        };
        return JsonSerializer.Serialize(settings, s_json);
    }

    public string Options()
    {
        var options = new
        {
            topology.ImportFrom!.AllowUnencrypted,
            Parameters = ByName(topology.Postgres.Parameters),
            DatabaseParameters = topology
                .Postgres.Databases.Where(d => topology.ImportFrom.Includes(d.Name))
                .ToDictionary(static d => d.Name, static d => ByName(d.Settings)),
        };
        return JsonSerializer.Serialize(options, s_json);
    }

    /// <summary>Tuning parameters are omitted, because a change of the settings restarts the service and an incomplete copy.</summary>
    private static Dictionary<string, string> ByName(IEnumerable<PostgresParameter> parameters) =>
        parameters.Where(static p => Relevant().IsMatch(p.Name)).ToDictionary(static p => p.Name.ToLowerInvariant(), static p => p.Value);

    /// <summary>The parameters that importer/parameters.py compares, and those that the trial restore needs for extensions.</summary>
    [GeneratedRegex(
        @"^(timezone|datestyle|intervalstyle|extra_float_digits|bytea_output|xmlbinary|lc_|default_text_search_config"
            + @"|shared_preload_libraries|max_locks_per_transaction|\w+\.)",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant,
        matchTimeoutMilliseconds: 1000
    )]
    private static partial Regex Relevant();
}
