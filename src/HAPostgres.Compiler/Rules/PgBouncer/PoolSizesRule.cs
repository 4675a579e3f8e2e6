namespace HAPostgres.Rules;

internal sealed class PoolSizesRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG4002", "min_pool_size exceeds the pool size", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        PgBouncerTopology pool = context.Topology.PgBouncer;
        if (pool.MinPoolSize > pool.DefaultPoolSize)
            context.Report(
                Descriptor,
                $"minPoolSize {pool.MinPoolSize} exceeds defaultPoolSize {pool.DefaultPoolSize}, the maximum size of a pool. Lower "
                    + $"minPoolSize to {pool.DefaultPoolSize} or less, or raise defaultPoolSize",
                "pgbouncer.minPoolSize",
                "pgbouncer.defaultPoolSize"
            );
    }
}
