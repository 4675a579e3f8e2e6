using HAPostgres.Parameters;
using static HAPostgres.SqlScripts.SqlStatement;

namespace HAPostgres.SqlScripts;

/// <summary>Statements that probably fail when the owner of a database runs them, or that put a password into the file.</summary>
internal sealed class OwnerStatements(PostgresTopology postgres, DatabaseTopology database)
{
    private readonly bool _superuser = database.Owner == postgres.Superuser;

    private readonly bool _createsRoles = postgres.Roles.Any(r => r.Name == database.Owner && r.CreateRole);

    private readonly HashSet<string> _extensions = [.. database.Extensions, "plpgsql"];

    private readonly HashSet<string> _schemas = [.. database.Schemas.Select(static s => s.Name), "public"];

    private readonly bool _hasGroups = postgres.Roles.Any(r => r.Name == database.Owner && r.MemberOf.Count > 0);

    private readonly HashSet<string> _roles =
    [
        .. postgres.Roles.Select(static r => r.Name),
        postgres.Superuser,
        "public",
        "current_user",
        "current_role",
        "session_user",
    ];

    public string? Warning(SqlStatement statement)
    {
        if (statement.Words is ["DROP", "SCHEMA", ..])
            _schemas.ExceptWith(statement.Words.Select(Name));
        return Fault(statement);
    }

    private string? Fault(SqlStatement statement) =>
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
            ["CREATE", "SCHEMA", .., "AUTHORIZATION", var name] => OfRole(name) ?? ActsAs(name),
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
            ["ALTER", .., "OWNER", "TO", var name] => OfRole(name) ?? ActsAs(name),
            ["ALTER", "DEFAULT", "PRIVILEGES", "FOR", _, var name, ..] when (OfRole(name) ?? ActsAs(name)) is { } fault => fault,
            ["GRANT", _, "TO", ..] => NeedsCreateRole("grant a role"),
            ["GRANT", ..] or ["CREATE", "POLICY", ..] or ["ALTER", "DEFAULT", "PRIVILEGES", ..] => Grantees(statement.Words)
                .Select(OfRole)
                .FirstOrDefault(static fault => fault is not null),
            ["SET", "ROLE", var name] when Name(name) == postgres.Superuser => NeedsSuperuser($"SET ROLE {Name(name)}"),
            ["SET", "ROLE", not ("NONE" or "TO" or "=" or ['\'', ..]) and var name] => OfRole(name) ?? ActsAs(name),
            ["SET", var name, "=" or "TO", ..] => OfParameter(Name(name)),
            ["SET", "LOCAL" or "SESSION", var name, "=" or "TO", ..] => OfParameter(Name(name)),
            ["ALTER", "ROLE" or "USER", ..]
                when statement.Words.Skip(3).FirstOrDefault(static w => w is "SUPERUSER" or "BYPASSRLS") is { } attribute => NeedsSuperuser(
                attribute
            ),
            ["ALTER", "ROLE" or "USER", not "MAPPING" and var name, ..] when IsOther(name) => NeedsCreateRole("alter another role"),
            ["COMMENT", "ON", "EXTENSION", var name, ..] when _extensions.Contains(Name(name)) => NeedsSuperuser("COMMENT ON EXTENSION"),
            ["CREATE", ..] when statement.Created is ("FUNCTION" or "PROCEDURE", _) && s_untrusted.Any(l => statement.Has("LANGUAGE", l)) =>
                NeedsSuperuser("a function in an untrusted language"),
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
        _createsRoles || _superuser || word == ":" || _roles.Contains(Name(word)) || Name(word).StartsWith("pg_", StringComparison.Ordinal)
            ? null
            : $"the manifest declares no role \"{Name(word)}\", so the statement fails on a new cluster. Add it to postgres.roles";

    /// <summary>For statements that need membership in the role.</summary>
    private string? ActsAs(string word) =>
        _createsRoles || _superuser || _hasGroups || !IsOther(word)
            ? null
            : $"the file runs as \"{database.Owner}\", which is not a member of \"{Name(word)}\". Add that role to its memberOf, or run "
                + "the statement with psql";

    private bool IsOther(string word) =>
        word is not ("CURRENT_USER" or "CURRENT_ROLE" or "SESSION_USER" or "PG_DATABASE_OWNER" or ":") && Name(word) != database.Owner;

    private string? NeedsCreateRole(string action) =>
        _createsRoles || _superuser ? null : $"the file runs as \"{database.Owner}\", which cannot {action}. Use postgres.roles instead";

    private string? OfParameter(string name) =>
        name is "role" or "seed" or "session_authorization" || ParameterCatalog.Of(postgres.Version) is not { } catalog
            ? null
            : catalog.Find(name)?.Context switch
            {
                ParameterContext.User => null,
                ParameterContext.Superuser => NeedsSuperuser($"SET {name}"),
                null => $"PostgreSQL {postgres.Version} has no parameter {name}. Correct or remove the statement",
                _ => $"a session cannot set {name}. Set it in postgres.parameters",
            };

    /// <summary>The comma-separated names after the first TO.</summary>
    private static IEnumerable<string> Grantees(string[] words)
    {
        // In a policy without TO, the word can occur in the expression.
        int to = Array.FindIndex(words, static w => w is "TO" or "USING" or "CHECK");
        for (int at = to; at >= 0 && at + 1 < words.Length && words[at] == (at == to ? "TO" : ",") && words[at + 1] != "GROUP"; at += 2)
            yield return words[at + 1];
    }

    private string? NeedsSuperuser(string what) =>
        _superuser ? null : $"{what} needs a superuser, and the file runs as \"{database.Owner}\". Remove it, or run it with psql";

    private static string Exists(string kind, string word) =>
        $"the {kind} \"{Name(word)}\" already exists when the file runs. Add IF NOT EXISTS, or remove the statement";

    /// <param name="body">With its dollar quotes.</param>
    private static bool Commits(string body) =>
        Split(body.Substring(body.IndexOf('$', 1) + 1))
            .Any(static s => s.Words is ["COMMIT"] or [.., "BEGIN" or "THEN" or "LOOP", "COMMIT"]);

    private static bool HasPassword(string[] words) => words.Skip(1).Where((word, i) => word[0] == '\'' && words[i] == "PASSWORD").Any();

    private static readonly string[] s_untrusted = ["C", "INTERNAL", "PLPERLU", "PLPYTHON3U", "PLTCLU"];

    /// <summary>PostgreSQL manual, "Additional Supplied Modules and Extensions": a database owner can create these.</summary>
    private static readonly string[] s_trusted = (
        "btree_gin btree_gist citext cube dict_int fuzzystrmatch hstore intarray isn lo ltree pg_trgm pgcrypto seg tablefunc tcn "
        + "tsm_system_rows tsm_system_time unaccent uuid-ossp"
    ).Split(' ');
}
