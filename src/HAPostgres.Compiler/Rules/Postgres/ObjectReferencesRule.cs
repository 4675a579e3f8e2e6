using System.Globalization;
using HAPostgres.Names;
using HAPostgres.Objects;

namespace HAPostgres.Rules;

internal sealed class ObjectReferencesRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG3086", "Invalid membership, schema or grant", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        PostgresTopology postgres = context.Topology.Postgres;
        HashSet<string> cyclic = context.Roles.InCycles();
        HashSet<string> names = [.. postgres.Roles.Select(static r => r.Name)];
        for (int i = 0; i < postgres.Roles.Count; i++)
            CheckRole(postgres.Roles[i], $"postgres.roles[{i}]");
        for (int i = 0; i < postgres.Databases.Count; i++)
            CheckDatabase(postgres.Databases[i], $"postgres.databases[{i}]");

        void Report(string message, params string[] at) => context.Report(Descriptor, message, at);

        string Missing(string role) => $"there is no role \"{role}\" in the manifest; {context.Roles.Remedy(role)}";

        void CheckRole(RoleTopology role, string path)
        {
            foreach (string group in role.MemberOf)
            {
                if (!names.Contains(group) && !IsOwn(group, postgres.Version))
                    Report(
                        $"\"{role.Name}\" is declared as a member of \"{group}\", but "
                            + (group.StartsWith("pg_", StringComparison.Ordinal) ? OfPredefined(group, postgres.Version) : Missing(group)),
                        $"{path}.memberOf"
                    );
            }
            if (cyclic.Contains(role.Name))
                Report(
                    $"\"{role.Name}\" is a member of itself through {string.Join(", ", role.MemberOf)}. Remove a membership to break the "
                        + "cycle",
                    $"{path}.memberOf"
                );
            if (role.ValidUntil is { } day && !IsDay(day))
                Report($"validUntil of \"{role.Name}\" is {day}, which is not a valid date. Correct the date", $"{path}.validUntil");
        }

        void CheckDatabase(DatabaseTopology database, string path)
        {
            var contents = new DatabaseContents(postgres, database);
            HashSet<string> available = [.. contents.Schemas],
                declared = [.. contents.DeclaredSchemas],
                files = [],
                listed = [];
            foreach ((string extension, _, string? home) in database.ExtensionOptions)
            {
                if (home is not (null or "pg_catalog") && !declared.Contains(home))
                    Report(
                        $"the extension \"{extension}\" uses the schema \"{home}\", which \"{database.Name}\" does not declare. "
                            + (
                                Parameters.DebianPackages.Of(postgres.Version)?.SchemaOf(extension) is { } own
                                    ? $"Remove the schema option, because the extension is always installed in \"{own}\""
                                    : "Add it to schemas"
                            ),
                        $"{path}.extensions[{database.Extensions.ToList().IndexOf(extension)}].schema"
                    );
            }
            if (database.SqlFiles.Count > 0 && context.Roles.Find(database.Owner) is { HasPassword: false } owner)
                Report(
                    $"SQL files run as the database's owner, but \"{database.Owner}\" "
                        + (owner.IsGroup ? "is a group that cannot log in" : "has no password that deploy can log in with")
                        + $". Give {database.Name} an owner that can log in with a password",
                    $"{path}.sqlFiles",
                    $"{path}.owner"
                );
            for (int i = 0; i < database.SqlFiles.Count; i++)
            {
                if (!files.Add(database.SqlFiles[i]))
                    Report(
                        $"{database.SqlFiles[i]} is listed twice, but each file runs only once. Remove the duplicate",
                        $"{path}.sqlFiles[{i}]"
                    );
            }
            for (int i = 0; i < database.Schemas.Count; i++)
            {
                SchemaTopology schema = database.Schemas[i];
                if (schema.Owner != postgres.Superuser && schema.Owner != database.Owner && !names.Contains(schema.Owner))
                    Report(
                        $"the owner of the schema \"{schema.Name}\" is \"{schema.Owner}\", but {Missing(schema.Owner)}",
                        $"{path}.schemas[{i}].owner"
                    );
                if (IsReserved(schema.Name))
                    Report($"the schema name \"{schema.Name}\" is reserved. Choose another name", $"{path}.schemas[{i}].name");
                else if (!listed.Add(schema.Name))
                    Report($"the schema \"{schema.Name}\" is listed twice. Remove the duplicate", $"{path}.schemas[{i}].name");
            }
            for (int i = 0; i < database.Grants.Count; i++)
            {
                GrantTopology grant = database.Grants[i];
                if (!names.Contains(grant.Role))
                    Report($"privileges are granted to \"{grant.Role}\", but {Missing(grant.Role)}", $"{path}.grants[{i}].role");
                if (!available.Contains(grant.Schema))
                    ReportSchema(database, contents, grant, $"{path}.grants[{i}].schema");
            }
        }

        void ReportSchema(DatabaseTopology database, DatabaseContents contents, GrantTopology grant, string path)
        {
            string fault = $"the grant to \"{grant.Role}\" is for the schema \"{grant.Schema}\", which {database.Name} does not declare";
            if (contents.UnknownExtension is { } extension && !IsReserved(grant.Schema))
                context.Report(
                    ExtensionOptionsRule.Finding,
                    $"{fault}. Add it to schemas, or suppress this warning if an extension such as {extension} creates it",
                    path
                );
            else
                context.Report(
                    contents.Extensions.Any() && !IsReserved(grant.Schema)
                        ? ExtensionOptionsRule.WarningOn16(context, Descriptor)
                        : Descriptor,
                    $"{fault}. Add it to schemas"
                        + (
                            database.SqlFiles.Count > 0
                                ? ". Grants are applied before SQL files, so a file that also creates the schema needs IF NOT EXISTS"
                                : ""
                        ),
                    path
                );
        }
    }

    private static bool IsReserved(string schema) =>
        schema is "information_schema" or "hapostgres" || schema.StartsWith("pg_", StringComparison.Ordinal);

    private static string OfPredefined(string group, int version) =>
        s_likeSuperuser.Contains(group) ? "members of that role can gain superuser privileges. Remove the membership"
        : s_own.TryGetValue(group, out int since)
            ? $"that role requires PostgreSQL {since} or later. Remove the membership, or raise postgres.version"
        : group == "pg_database_owner" ? "that role cannot have members. Make the role the owner of the database instead"
        : "PostgreSQL has no such predefined role. "
            + (
                Spelling.Nearest(group, s_own.Keys) is { } meant
                    ? $"Did you mean \"{meant}\"?"
                    : $"The supported roles are {string.Join(", ", s_own.Keys.Where(r => IsOwn(r, version)))}"
            );

    private static bool IsDay(string day) =>
        DateTime.TryParseExact(day, "yyyy-MM-dd", CultureInfo.InvariantCulture, DateTimeStyles.None, out _);

    /// <summary>PostgreSQL's own roles (its manual, "Predefined Roles"), each with the version that brought it.</summary>
    private static bool IsOwn(string role, int version) => s_own.TryGetValue(role, out int since) && version >= since;

    private static readonly Dictionary<string, int> s_own = new(StringComparer.Ordinal)
    {
        ["pg_read_all_data"] = 14,
        ["pg_write_all_data"] = 14,
        ["pg_read_all_settings"] = 10,
        ["pg_read_all_stats"] = 10,
        ["pg_stat_scan_tables"] = 10,
        ["pg_monitor"] = 10,
        ["pg_signal_backend"] = 9,
        ["pg_checkpoint"] = 15,
        ["pg_use_reserved_connections"] = 16,
        ["pg_create_subscription"] = 16,
        ["pg_maintain"] = 17,
        ["pg_signal_autovacuum_worker"] = 18,
    };

    private static readonly string[] s_likeSuperuser = ["pg_read_server_files", "pg_write_server_files", "pg_execute_server_program"];
}
