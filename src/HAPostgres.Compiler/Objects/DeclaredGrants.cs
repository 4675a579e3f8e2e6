using static HAPostgres.Objects.SqlText;

namespace HAPostgres.Objects;

/// <summary>Rights on all tables of a schema, with those that its owners will make.</summary>
internal static class DeclaredGrants
{
    private static readonly (string Kind, string All, string Relations) s_tables = (
        "TABLE",
        "TABLES",
        "relkind IN ('r', 'p', 'v', 'm', 'f')"
    );
    private static readonly (string Kind, string All, string Relations) s_sequences = ("SEQUENCE", "SEQUENCES", "relkind = 'S'");

    public static IEnumerable<DeclaredItem> Of(PostgresTopology postgres, DatabaseTopology database, GrantTopology grant)
    {
        var contents = new DatabaseContents(postgres, database);
        // The catalogue query omits an owner's privileges, so every plan would repeat such a grant.
        if (contents.IsRedundant(grant))
            yield break;
        string schemaOwner = contents.OwnerOf(grant.Schema),
            role = Name(grant.Role),
            schema = Name(grant.Schema),
            roleId = RoleId(grant.Role),
            schemaId = $"{Literal(schema)}::regnamespace";
        var all = new ItemKey(ItemKey.Database, database.Name, $"rights of {grant.Role}");
        ItemKey there = all with { What = $"rights of {grant.Role} in {grant.Schema}" };
        // An owner has these by itself.
        if (grant.Role != database.Owner)
            yield return One(
                all,
                "CONNECT",
                "DATABASE",
                Name(database.Name),
                "SELECT quote_ident(datname), datdba, datacl FROM pg_database WHERE datname = current_database()"
            );
        if (grant.Role != schemaOwner)
            yield return One(
                there,
                "USAGE",
                "SCHEMA",
                schema,
                $"SELECT oid::regnamespace, nspowner, nspacl FROM pg_namespace WHERE oid = {schemaId}"
            );
        string[] makers = [.. new[] { schemaOwner, database.Owner }.Distinct().Where(o => o != grant.Role)];
        foreach (string privilege in grant.Privileges)
        {
            List<(string Right, (string Kind, string All, string Relations) On)> rights = [(privilege, s_tables)];
            // A column that counts by itself takes its number from a sequence.
            if (privilege == "INSERT")
                rights.Add(("USAGE", s_sequences));
            yield return new(
                there with
                {
                    Detail = privilege,
                },
                privilege,
                Lines(r => $"GRANT {r.Right} ON ALL {r.On.All} IN SCHEMA {schema} TO {role};")
            )
            {
                // The role keeps its own tables. Default privileges of other roles would bring the right back with their next table.
                Unset = Lines(r =>
                    Revoke(
                        r.Right,
                        r.On.Kind,
                        $"SELECT oid::regclass, relowner, relacl FROM pg_class WHERE relnamespace = {schemaId} AND {r.On.Relations}"
                    )
                    + $"""

                        SELECT DISTINCT format('ALTER DEFAULT PRIVILEGES FOR ROLE %s IN SCHEMA %s REVOKE {r.Right} ON {r.On.All} FROM %s',
                          defaclrole::regrole, defaclnamespace::regnamespace, grantee::regrole)
                        FROM pg_default_acl, aclexplode(defaclacl) WHERE defaclnamespace = {schemaId} AND grantee = {roleId} \gexec
                        """
                ),
            };
            foreach (string maker in makers)
            {
                string later = $"ALTER DEFAULT PRIVILEGES FOR ROLE {Name(maker)} IN SCHEMA {schema}";
                yield return new(
                    there with
                    {
                        Detail = $"{privilege} of later tables of {maker}",
                    },
                    privilege,
                    Lines(r => $"{later} GRANT {r.Right} ON {r.On.All} TO {role};")
                )
                {
                    Unset = Lines(r => $"{later} REVOKE {r.Right} ON {r.On.All} FROM {role};"),
                };
            }

            string Lines(Func<(string Right, (string Kind, string All, string Relations) On), string> line) =>
                string.Join("\n", rights.Select(line));
        }

        DeclaredItem One(ItemKey key, string privilege, string kind, string name, string objects) =>
            new(key with { Detail = privilege }, privilege, $"GRANT {privilege} ON {kind} {name} TO {role};")
            {
                Unset = Revoke(privilege, kind, objects),
            };

        // The superuser's REVOKE removes only what the object's owner granted. Every other grantor has to revoke its own grant.
        // The query in "objects" returns the quoted name, the owner and the ACL of each object.
        string Revoke(string privilege, string kind, string objects) =>
            $"""
                SELECT format('SET ROLE %s; REVOKE {privilege} ON {kind} %s FROM %s; RESET ROLE',
                  coalesce(nullif(grantor, owner)::regrole::text, 'NONE'), name, grantee::regrole)
                FROM ({objects}) AS objects (name, owner, acl), aclexplode(acl)
                WHERE grantee = {roleId} AND grantee <> owner AND privilege_type = '{privilege}' ORDER BY is_grantable \gexec
                """;
    }
}
