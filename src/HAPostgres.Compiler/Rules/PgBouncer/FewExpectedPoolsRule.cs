using HAPostgres.Resolving;

namespace HAPostgres.Rules;

internal sealed class FewExpectedPoolsRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG4009", "More databases are declared than pools are expected", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        EquatableArray<DatabaseTopology> databases = context.Topology.Postgres.Databases;
        PgBouncerTopology pool = context.Topology.PgBouncer;
        EquatableArray<RolePools> ofRoles = pool.RolePools;
        int pools = pool.ExpectedPools;
        int known = PoolSizes.Known(databases, ofRoles, pool.ReadPools);
        if (pools < known)
            context.Report(
                Descriptor,
                (
                    ofRoles.Count == 0
                        ? $"the manifest declares {databases.Count} databases, each of which is a pool of its own for every user"
                            + (pool.ReadPools ? ", and a second one for reads" : "")
                        : $"{databases.Count} databases and the poolSize of {string.Join(", ", ofRoles.Select(static p => p.Role))} "
                            + $"make {known} pools"
                ) + $", but expectedPools is {pools}: the connection budget is worked out too low. Write {known} or more, or leave it out",
                "pgbouncer.expectedPools",
                "postgres.databases"
            );
    }
}
