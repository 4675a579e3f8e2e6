namespace HAPostgres.Rules;

internal sealed class ReadPoolsRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG4012", "A pool for reads cannot be made", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        PostgresTopology postgres = context.Topology.Postgres;
        if (!context.Topology.PgBouncer.ReadPools)
            return;
        if (postgres.Version < 17)
            context.Report(
                Descriptor,
                "readPools needs PostgreSQL 17, which takes TLS as the proxy offers it, and "
                    + $"postgres.version is {postgres.Version}. Remove "
                    + "readPools and let applications read from haproxy.replicasPort, or raise the version",
                "pgbouncer.readPools",
                "postgres.version"
            );
        for (int i = 0; i < postgres.Databases.Count; i++)
        {
            string name = postgres.Databases[i].Name;
            string second = name + PgBouncerTopology.ReadSuffix;
            string path = $"postgres.databases[{i}].name";
            if (second.Length > LongestName)
                context.Report(
                    Descriptor,
                    $"with readPools \"{name}\" is \"{second}\" at the replicas, which is longer than "
                        + $"{LongestName} characters. Choose a shorter name",
                    path,
                    "pgbouncer.readPools"
                );
            if (postgres.Databases.Any(d => d.Name == second))
                context.Report(
                    Descriptor,
                    $"with readPools \"{second}\" is \"{name}\" at the replicas, and the pool would not "
                        + "reach the database of that name. Rename one",
                    path,
                    "pgbouncer.readPools"
                );
        }
    }

    /// <summary>PgBouncer's MAX_DBNAME, less the zero at its end.</summary>
    private const int LongestName = 63;
}
