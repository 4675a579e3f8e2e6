namespace HAPostgres.Rules;

internal sealed class SuperusersDatabaseRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG8013", "A database is owned by the superuser", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        PostgresTopology postgres = context.Topology.Postgres;
        // A role of that name is reported by HAPG8002.
        if (postgres.Roles.Any(r => r.Name == postgres.Superuser))
            return;
        for (int i = 0; i < postgres.Databases.Count; i++)
        {
            DatabaseTopology database = postgres.Databases[i];
            if (database.Owner == postgres.Superuser)
                context.Report(
                    Descriptor,
                    $"database \"{database.Name}\" is owned by the superuser \"{postgres.Superuser}\", which cannot log in through "
                        + "PgBouncer. By default, no other role can connect to the database. Set its owner to a role from postgres.roles",
                    $"postgres.databases[{i}].owner",
                    $"postgres.databases[{i}].name",
                    "postgres.roles"
                );
        }
    }
}
