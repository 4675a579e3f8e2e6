using HAPostgres.Objects;
using HAPostgres.Parameters;
using static HAPostgres.SqlScripts.SqlStatement;

namespace HAPostgres.SqlScripts;

/// <summary>Finds the use of a schema or extension that neither the manifest nor an earlier statement provides.</summary>
internal sealed class MissingObjects
{
    private readonly PostgresTopology _postgres;
    private readonly DatabaseTopology _database;
    private readonly HashSet<string> _schemas;
    private readonly HashSet<string> _extensions;

    /// <summary>The names that earlier statements created. They can hide an extension's types and functions.</summary>
    private readonly HashSet<string> _created = [];

    /// <summary>Whether code that this class cannot read may have created objects or granted privileges.</summary>
    private bool _unknown;

    public MissingObjects(PostgresTopology postgres, DatabaseTopology database)
    {
        var contents = new DatabaseContents(postgres, database);
        (_postgres, _database) = (postgres, database);
        _schemas = [.. contents.Schemas, "pg_temp", "pg_catalog", "hapostgres"];
        _extensions = [.. contents.Extensions];
        _unknown = contents.UnknownExtension is not null || database.Template is not (null or "template0" or "template1");
    }

    /// <returns>The positions of the words that may need an extension. They are the same for every database.</returns>
    public static int[] Candidates(string[] words) =>
        [
            .. Enumerable
                .Range(1, words.Length - 1)
                .Where(i => (ForeignType(words[i]) ?? OfType(words[i]) ?? OfFunctionOrOperatorClass(words[i], "(")) is not null),
        ];

    public string? Warning(SqlStatement statement, int[] candidates)
    {
        Remember(statement);
        string? warning = _unknown || statement.IsMetaCommand ? null : OfSchema(statement) ?? OfExtension(statement.Words, candidates);
        _unknown |= statement.Words is ["DO" or "CALL" or "SELECT" or "\\if", ..] && !statement.Words.Contains("SET_CONFIG");
        return warning;
    }

    private void Remember(SqlStatement statement)
    {
        if (statement.Words is ["ALTER", "SCHEMA", _, "RENAME", "TO", var renamed])
            _schemas.Add(Name(renamed));
        switch (statement.Created)
        {
            case ("SCHEMA", ["AUTHORIZATION", var role, ..]):
                _schemas.Add(Name(role));
                break;
            case ("SCHEMA", [var name, ..]):
                _schemas.Add(Name(name));
                break;
            case ("EXTENSION", [var name, ..]):
                _extensions.Add(Name(name));
                _schemas.UnionWith(ExtensionSchemas.Of(Name(name), _postgres.Version));
                _unknown |= !ExtensionSchemas.AreKnown(Name(name), _postgres.Version);
                break;
            case (_, [var first, ..] name):
                _created.Add(Name(name is [_, ".", var second, ..] ? second : first));
                break;
        }
    }

    private string? OfSchema(SqlStatement statement)
    {
        if (statement.Words is ["SELECT", "CRON", ".", ..] && _schemas.Add("cron"))
            return "the schema cron belongs to the extension \"pg_cron\". Add it to the database's extensions";
        if (statement.Created is not (_, [var word, ".", ..]))
            return null;
        string schema = Name(word);
        // Adding it reports each schema once.
        if (_schemas.Add(schema))
            return $"neither the manifest nor an earlier statement creates the schema \"{schema}\". Add it to the database's schemas";
        return
            _database.OwnerOf(schema) is var owner
            && owner != _database.Owner
            && _postgres.Roles.Any(r => r.Name == _database.Owner && r is { MemberOf.Count: 0, CreateRole: false })
            ? $"the file runs as \"{_database.Owner}\", which cannot create objects in the schema \"{schema}\" of \"{owner}\". Change the "
                + "owner of the schema, or run the statement with psql"
            : null;
    }

    private string? OfExtension(string[] words, int[] candidates)
    {
        bool hasColumns = candidates.Length > 0 && words is ["CREATE" or "ALTER", "TABLE", ..] && !words.Contains("SELECT");
        foreach (int i in candidates)
        {
            bool isType = hasColumns && IsColumnType(words, i);
            if (isType && ForeignType(words[i]) is { } type && !_created.Contains(Name(words[i])))
                return $"PostgreSQL has no type {Name(words[i])}. Use {type}";
            string? extension = isType ? OfType(words[i]) : null;
            extension ??= OfFunctionOrOperatorClass(words[i], i + 1 < words.Length ? words[i + 1] : "");
            // An extension such as postgis_topology brings the one that its name starts with.
            if (
                extension is not null
                && !_created.Contains(Name(words[i]))
                && !_extensions.Any(e => e.StartsWith(extension, StringComparison.Ordinal))
                && _extensions.Add(extension)
            )
                return $"{Name(words[i])} belongs to the extension \"{extension}\". Add it to the database's extensions";
        }
        return null;
    }

    private static bool IsColumnType(string[] words, int at) =>
        at >= 2
        && words[at - 2] is "(" or "," or "COLUMN"
        && (char.IsLetter(words[at - 1][0]) || words[at - 1][0] == '"')
        && words[at - 1] is not ("CONSTRAINT" or "LIKE" or "NOT" or "ADD" or "DROP" or "ALTER" or "CASE");

    /// <returns>PostgreSQL's counterpart of a type of another database system.</returns>
    private static string? ForeignType(string word) =>
        word switch
        {
            "DATETIME" or "DATETIME2" => "timestamptz",
            "NVARCHAR" or "VARCHAR2" or "LONGTEXT" or "CLOB" => "text",
            "TINYINT" => "smallint",
            "BLOB" or "VARBINARY" => "bytea",
            _ => null,
        };

    private static string? OfType(string word) =>
        word switch
        {
            "CITEXT" or "HSTORE" or "LTREE" or "VECTOR" => Name(word),
            "HALFVEC" => "vector",
            "GEOMETRY" or "GEOGRAPHY" => "postgis",
            _ => null,
        };

    private static string? OfFunctionOrOperatorClass(string word, string next) =>
        (word, next) switch
        {
            ("UUID_GENERATE_V1" or "UUID_GENERATE_V1MC" or "UUID_GENERATE_V4" or "UUID_GENERATE_V5", "(") => "uuid-ossp",
            ("GEN_SALT" or "GEN_RANDOM_BYTES" or "PGP_SYM_ENCRYPT", "(") => "pgcrypto",
            ("CREATE_HYPERTABLE", "(") => "timescaledb",
            ("GIN_TRGM_OPS" or "GIST_TRGM_OPS", _) => "pg_trgm",
            _ => null,
        };
}
