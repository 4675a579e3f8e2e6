namespace HAPostgres.SqlScripts;

/// <summary>Statements that probably fail when the owner of a database runs them, or that put a password into the file.</summary>
internal sealed class OwnerStatements(PostgresTopology postgres, DatabaseTopology database)
{
    private readonly bool _superuser = database.Owner == postgres.Superuser;

    private readonly bool _createsRoles = postgres.Roles.Any(r => r.Name == database.Owner && r.CreateRole);

    private readonly HashSet<string> _extensions = [.. database.Extensions, "plpgsql"];

    private readonly HashSet<string> _schemas = [.. database.Schemas.Select(static s => s.Name)];

    private readonly HashSet<string> _roles =
    [
        .. postgres.Roles.Select(static r => r.Name),
        postgres.Superuser,
        "public",
        "current_user",
        "current_role",
        "session_user",
    ];

    public string? Warning(SqlStatement statement) =>
        statement.Words switch
        {
            ["CREATE" or "ALTER", "ROLE" or "USER" or "SERVER", ..] when HasPassword(statement.Words) =>
                "the statement contains a password, and SQL files are stored in git and in Swarm configs. Declare the role in "
                    + "postgres.roles, or run the statement with psql",
            ["CREATE", "EXTENSION", "IF", "NOT", "EXISTS", var name, ..] => _extensions.Contains(Name(name))
                ? null
                : OfExtension(Name(name)),
            ["CREATE", "EXTENSION", var name, ..] => _extensions.Contains(Name(name)) ? Exists("extension", name) : OfExtension(Name(name)),
            ["CREATE", "SCHEMA", var name, ..] when _schemas.Contains(Name(name)) => Exists("schema", name),
            ["CREATE", "ROLE" or "USER" or "GROUP", not "MAPPING" and var name, ..] when _roles.Contains(Name(name)) =>
                $"the role \"{Name(name)}\" already exists when the file runs, because the manifest declares it. Remove the statement",
            ["CREATE", "ROLE" or "USER" or "GROUP", not "MAPPING", ..] when !_createsRoles && !_superuser =>
                $"the file runs as \"{database.Owner}\", which cannot create roles. Declare the role in postgres.roles",
            ["\\i" or "\\ir" or "\\include" or "\\include_relative", ..]
            or ["\\copy", ..] when !statement.Words.Any(static w => w is "STDIN" or "STDOUT") =>
                $"{statement.Words[0]} needs another file, and deploy only has the files in sqlFiles. List an SQL file there, or put rows "
                    + "into this file after COPY … FROM STDIN",
            ["ALTER", .., "OWNER", "TO", var name] when !_superuser && Name(name) == postgres.Superuser => NeedsSuperuser(
                $"OWNER TO {Name(name)}"
            ),
            ["ALTER", .., "OWNER", "TO", var name] => OfRole(name),
            ["GRANT", .., "TO", var name] => OfRole(name),
            ["SET", "ROLE", var name] when Name(name) == postgres.Superuser => NeedsSuperuser($"SET ROLE {Name(name)}"),
            ["ALTER", "ROLE" or "USER", ..]
                when statement.Words.Skip(3).FirstOrDefault(static w => w is "SUPERUSER" or "BYPASSRLS") is { } attribute => NeedsSuperuser(
                attribute
            ),
            ["DO", .., ['$', ..] body] when Commits(body) =>
                "a DO block cannot commit, because deploy runs the whole file in one transaction. Remove COMMIT from the block",
            ["CREATE", "EVENT", "TRIGGER", ..] => NeedsSuperuser("CREATE EVENT TRIGGER"),
            ["CREATE", "PUBLICATION", _, "FOR", "ALL", "TABLES", ..] => NeedsSuperuser("CREATE PUBLICATION FOR ALL TABLES"),
            ["COPY", ..] when !statement.Has("FROM", "STDIN") && !statement.Has("TO", "STDOUT") => NeedsSuperuser(
                "COPY with a file or program"
            ),
            _ => null,
        };

    private string? OfExtension(string name) =>
        _superuser || s_trusted.Contains(name)
            ? null
            : $"the file runs as \"{database.Owner}\", and most extensions need a superuser. Add \"{name}\" to the database's extensions";

    private string? OfRole(string word) =>
        _createsRoles || _superuser || _roles.Contains(Name(word)) || Name(word).StartsWith("pg_", StringComparison.Ordinal)
            ? null
            : $"the manifest declares no role \"{Name(word)}\", so the statement fails on a new cluster. Add it to postgres.roles";

    private string? NeedsSuperuser(string what) =>
        _superuser ? null : $"{what} needs a superuser, and the file runs as \"{database.Owner}\". Remove it, or run it with psql";

    private static string Exists(string kind, string word) =>
        $"the {kind} \"{Name(word)}\" already exists when the file runs. Add IF NOT EXISTS, or remove the statement";

    /// <param name="body">With its dollar quotes.</param>
    private static bool Commits(string body) =>
        SqlStatement
            .Split(body.Substring(body.IndexOf('$', 1) + 1))
            .Any(static s => s.Words is ["COMMIT"] or [.., "BEGIN" or "THEN" or "LOOP", "COMMIT"]);

    private static bool HasPassword(string[] words) => words.Skip(1).Where((word, i) => word[0] == '\'' && words[i] == "PASSWORD").Any();

    private static string Name(string word) => word[0] == '"' ? word.Trim('"') : word.ToLowerInvariant();

    /// <summary>PostgreSQL manual, "Additional Supplied Modules and Extensions": a database owner can create these.</summary>
    private static readonly string[] s_trusted = (
        "btree_gin btree_gist citext cube dict_int fuzzystrmatch hstore intarray isn lo ltree pg_trgm pgcrypto seg tablefunc tcn "
        + "tsm_system_rows tsm_system_time unaccent uuid-ossp"
    ).Split(' ');
}
