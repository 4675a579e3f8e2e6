namespace HAPostgres.Rules;

internal sealed class RoleAttributeRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG3090", "A role can do more than its grants say", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        PostgresTopology postgres = context.Topology.Postgres;
        for (int i = 0; i < postgres.Roles.Count; i++)
        {
            RoleTopology role = postgres.Roles[i];
            if (role.CreateRole && postgres.Version < 16)
                context.Report(
                    Descriptor,
                    $"With PostgreSQL {postgres.Version} CREATEROLE lets {role.Name} give itself every "
                        + "role but a superuser, and so read all "
                        + "data and run programs on the server. Declare the other roles in the manifest, or use PostgreSQL 16 or later",
                    $"postgres.roles[{i}].createRole",
                    "postgres.version"
                );
            if (role.Replication)
                context.Report(
                    Descriptor,
                    $"REPLICATION lets {role.Name} read all changes of each database that it may connect to, whatever its grants, and "
                        + "drop replication slots; the pool refuses such a role. Give it only to the role of a tool that connects to the "
                        + "leader's port, and suppress this with that reason",
                    $"postgres.roles[{i}].replication"
                );
        }
        for (int i = 0; i < postgres.Databases.Count; i++)
        {
            DatabaseTopology database = postgres.Databases[i];
            for (int j = 0; j < database.Grants.Count; j++)
            {
                GrantTopology grant = database.Grants[j];
                if (
                    grant.Privileges is ["SELECT"]
                    && context
                        .Roles.Find(grant.Role)
                        ?.MemberOf.FirstOrDefault(g => g == "pg_write_all_data" || g == database.OwnerOf(grant.Schema))
                        is { } group
                )
                    context.Report(
                        Descriptor,
                        $"the grant lets \"{grant.Role}\" only read, but as a member of \"{group}\" it can also write. Remove the "
                            + "membership or the grant",
                        $"postgres.databases[{i}].grants[{j}].role"
                    );
            }
        }
    }
}
