using HAPostgres.Parameters;
using static HAPostgres.Objects.SqlText;

namespace HAPostgres.Objects;

/// <summary>All that a manifest says of roles, databases and what is in them, in the order in which it can be made.</summary>
internal static class DeclaredItems
{
    public static IEnumerable<DeclaredItem> Of(ClusterTopology topology)
    {
        var budget = ConnectionBudget.Of(topology);
        PostgresTopology postgres = topology.Postgres;
        return InternalObjects
            .Of(topology)
            .Concat(ClusterAccess.Of(topology))
            .Concat(postgres.Roles.SelectMany(r => OfRole(r, budget.LimitOf(r))))
            // A role may be a member of a later one.
            .Concat(postgres.Roles.SelectMany(r => DeclaredSettings.Of(new(ItemKey.Role, r.Name, ""), r.Settings, postgres.Version)))
            .Concat(postgres.Roles.SelectMany(Memberships))
            .Concat(OfDatabases([.. postgres.Databases.Where(d => !IsCopy(d))], postgres))
            // What they copy has to be complete.
            .Concat(postgres.Databases.Where(IsCopy).SelectMany(d => OfDatabases([d], postgres)))
            .Concat(OfMonitor(postgres));

        bool IsCopy(DatabaseTopology database) => postgres.Databases.Any(d => d.Name == database.Template);
    }

    private static IEnumerable<DeclaredItem> OfDatabases(IReadOnlyList<DatabaseTopology> databases, PostgresTopology postgres) =>
        databases
            .SelectMany(OfDatabase)
            .Concat(databases.SelectMany(d => DeclaredSettings.Of(new(ItemKey.Database, d.Name, ""), d.Settings, postgres.Version)))
            .Concat(databases.SelectMany(d => InDatabase(d, postgres)));

    private static IEnumerable<DeclaredItem> OfMonitor(PostgresTopology postgres)
    {
        const string Extension = StatementStatistics.Name;
        if (StatementStatistics.IsLoaded(postgres))
            yield return new(
                new(ItemKey.Database, postgres.MonitorUser, $"extension {Extension}"),
                "",
                $"CREATE EXTENSION IF NOT EXISTS {Extension};"
            )
            {
                Database = postgres.MonitorUser,
                Extension = new(Extension, null, null),
            };
    }

    private static IEnumerable<DeclaredItem> OfRole(RoleTopology role, int limit)
    {
        var key = new ItemKey(ItemKey.Role, role.Name, "");
        string name = Name(role.Name),
            createDatabase = role.CreateDatabase ? "CREATEDB" : "NOCREATEDB",
            rights = $"{createDatabase} NOSUPERUSER NOCREATEROLE NOREPLICATION CONNECTION LIMIT {limit}",
            login = role.IsGroup ? "NOLOGIN" : "LOGIN";
        yield return new(
            key,
            "",
            role.HasPassword ? WithPassword($"CREATE ROLE {name} LOGIN {rights}") : $"CREATE ROLE {name} {login} {rights};"
        );
        yield return new(key with { What = "login" }, YesNo(!role.IsGroup), $"ALTER ROLE {name} {login};") { IsMadeWithIt = true };
        // Only whether it has one: which one is not the manifest's to say.
        if (role.HasPassword || role.DisablePassword)
            yield return new(
                key with
                {
                    What = "password",
                },
                YesNo(role.HasPassword),
                role.HasPassword ? WithPassword($"ALTER ROLE {name}") : $"ALTER ROLE {name} PASSWORD NULL;"
            )
            {
                IsMadeWithIt = true,
            };
        yield return new(key with { What = "createDatabase" }, YesNo(role.CreateDatabase), $"ALTER ROLE {name} {createDatabase};")
        {
            IsMadeWithIt = true,
        };
        yield return new(key with { What = "connectionLimit" }, $"{limit}", $"ALTER ROLE {name} CONNECTION LIMIT {limit};")
        {
            IsMadeWithIt = true,
        };
        if (role.CreateRole)
            yield return Attribute("createRole", "CREATEROLE");
        if (role.Replication)
            yield return Attribute("replication", "REPLICATION");
        if (role.ValidUntil is { } day)
            yield return new(key with { What = "validUntil" }, day, $"ALTER ROLE {name} VALID UNTIL '{day} 00:00:00+00';")
            {
                Unset = $"ALTER ROLE {name} VALID UNTIL 'infinity';",
            };

        string WithPassword(string statement) => SqlText.WithPassword(statement, role.PasswordTarget);

        DeclaredItem Attribute(string setting, string word) =>
            new(key with { What = setting }, "yes", $"ALTER ROLE {name} {word};") { Unset = $"ALTER ROLE {name} NO{word};" };
    }

    private static IEnumerable<DeclaredItem> Memberships(RoleTopology role) =>
        role.MemberOf.Select(g => new DeclaredItem(new(ItemKey.Role, role.Name, "memberOf", g), g, $"GRANT {Name(g)} TO {Name(role.Name)};")
        {
            Unset = RevokeMemberships($"roleid = {RoleId(g)} AND member = {RoleId(role.Name)}"),
        });

    /// <summary>What a role loses when it leaves the manifest. It keeps its objects and its privileges on them.</summary>
    public static DeclaredItem AccessOf(string role) =>
        new(new(ItemKey.Role, role, ItemKey.Access), "", "")
        {
            Unset =
                RevokeMemberships($"member = {RoleId(role)}", " CASCADE")
                + $"\nALTER ROLE {Name(role)} NOLOGIN PASSWORD NULL NOCREATEDB NOCREATEROLE NOREPLICATION;",
        };

    /// <summary>
    /// Since PostgreSQL 16, each grantor's grant is separate. Grants with the admin option go last: others may depend on them.
    /// </summary>
    private static string RevokeMemberships(string condition, string behavior = "") =>
        $"""
            SELECT format('REVOKE %s FROM %s GRANTED BY %I{behavior}', roleid::regrole, member::regrole, pg_get_userbyid(grantor))
            FROM pg_auth_members WHERE {condition} ORDER BY admin_option \gexec
            """;

    private static IEnumerable<DeclaredItem> OfDatabase(DatabaseTopology database)
    {
        var key = new ItemKey(ItemKey.Database, database.Name, "");
        string name = Name(database.Name),
            owner = Name(database.Owner);
        // Without the second statement every role of the cluster may connect. The way may end between the two.
        string close = $"REVOKE ALL ON DATABASE {name} FROM PUBLIC;";
        yield return new(key, "", $"CREATE DATABASE {name} OWNER {owner}{DeclaredLocale.Options(database)};\n{close}");
        foreach (DeclaredItem item in DeclaredLocale.Of(database))
            yield return item;
        yield return new(key with { What = "open to every role" }, "no", close) { IsMadeWithIt = true };
        yield return new(key with { What = "owner" }, database.Owner, $"ALTER DATABASE {name} OWNER TO {owner};") { IsMadeWithIt = true };
        if (database.ConnectionLimit is { } limit)
            yield return new(key with { What = "connectionLimit" }, $"{limit}", $"ALTER DATABASE {name} CONNECTION LIMIT {limit};")
            {
                Unset = $"ALTER DATABASE {name} CONNECTION LIMIT -1;",
            };
    }

    private static IEnumerable<DeclaredItem> InDatabase(DatabaseTopology database, PostgresTopology postgres)
    {
        var key = new ItemKey(ItemKey.Database, database.Name, "");
        return database
            .Schemas.Select(s => new DeclaredItem(
                key with
                {
                    What = $"schema {s.Name}",
                },
                s.Owner,
                $"CREATE SCHEMA IF NOT EXISTS {Name(s.Name)};\nALTER SCHEMA {Name(s.Name)} OWNER TO {Name(s.Owner)};"
            ))
            .Concat(database.Extensions.SelectMany(e => OfExtension(database, e)))
            .Append(new(key with { What = "table hapostgres.outcome" }, "", OutcomesOf(database)))
            .Concat(database.Grants.SelectMany(g => DeclaredGrants.Of(postgres, database, g)))
            .GroupBy(static i => i.Key)
            .Select(g => g.First() with { Database = database.Name });
    }

    private static IEnumerable<DeclaredItem> OfExtension(DatabaseTopology database, string extension)
    {
        ExtensionOptions declared = database.ExtensionOptions.FirstOrDefault(o => o.Name == extension) ?? new(extension, null, null);
        (_, string? version, string? schema) = declared;
        string name = Name(extension),
            options = (schema is null ? "" : $" SCHEMA {Name(schema)}") + (version is null ? "" : $" VERSION {Literal(version)}");
        yield return new(Key(""), "", $"CREATE EXTENSION IF NOT EXISTS {name}{options} CASCADE;") { Extension = declared };
        if (version is not null)
            yield return new(Key(" version"), version, $"ALTER EXTENSION {name} UPDATE TO {Literal(version)};") { Extension = declared };
        if (schema is not null)
            yield return new(Key(" schema"), schema, $"ALTER EXTENSION {name} SET SCHEMA {Name(schema)};");

        ItemKey Key(string part) => new(ItemKey.Database, database.Name, $"extension {extension}{part}");
    }

    private static string OutcomesOf(DatabaseTopology database)
    {
        string create = $"SET ROLE {Name(database.Owner)};\nBEGIN;\n:{ObjectScript.Outcomes}\nCOMMIT;\nRESET ROLE;";
        // A copy may already have the table, which then belongs to the owner of the template.
        return database.Template is null
            ? create
            : "SELECT NOT EXISTS (SELECT FROM pg_class WHERE oid = to_regclass('hapostgres.outcome') "
                + $"AND NOT pg_has_role({RoleId(database.Owner)}, relowner, 'USAGE')) AS owns \\gset\n\\if :owns\n{create}\n\\endif";
    }

    private static string YesNo(bool value) => value ? "yes" : "no";
}
