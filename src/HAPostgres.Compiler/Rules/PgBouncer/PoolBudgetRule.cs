namespace HAPostgres.Rules;

internal sealed class PoolBudgetRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG4001", "Pool sizes exceed max_connections", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        var budget = ConnectionBudget.Of(context.Topology);
        int free = budget.MaxConnections - budget.Reserved;
        if (budget.Pooled > free)
            context.Report(
                Descriptor,
                fix =>
                    $"{Sum(context.Topology, budget)}, but only max_connections {budget.MaxConnections} - {budget.Reserved} "
                    + $"reserved = {free} are available. The pools cannot reach their configured sizes. "
                    + $"{Remedy(fix, context.Topology, budget)}",
                Paths
            );
    }

    public static string[] Paths { get; } =
    [
        "pgbouncer.defaultPoolSize",
        "pgbouncer.expectedPools",
        "pgbouncer.reservePoolSize",
        "pgbouncer.maxDatabaseConnections",
        "postgres.parameters.max_connections",
    ];

    /// <summary>How many connections all poolers may open, as a calculation.</summary>
    public static string Sum(ClusterTopology topology, ConnectionBudget budget)
    {
        PgBouncerTopology pool = topology.PgBouncer;
        int perPooler = budget.Pooled / Math.Max(1, pool.Hosts.Count);
        string pools =
            $"{Count(pool.ExpectedPools, "pool")} x "
            + $"{pool.PoolConnections} (defaultPoolSize {pool.DefaultPoolSize} + reservePoolSize "
            + $"{pool.ReservePoolSize}{Cap(pool)})";
        string each =
            perPooler == pool.ServerConnections
                ? pools
                : $"{perPooler} (for {Count(pool.ExpectedPools, "pool")}, capped by maxUserConnections {pool.MaxUserConnections} or "
                    + $"maxDatabaseConnections {pool.MaxDatabaseConnections})";
        return $"{Count(pool.Hosts.Count, "pooler")} x {each} = {budget.Pooled} server connections";
    }

    /// <summary>What would be enough.</summary>
    public static string Remedy(Advice fix, ClusterTopology topology, ConnectionBudget budget)
    {
        PgBouncerTopology pool = topology.PgBouncer;
        int enough = budget.Pooled + budget.Reserved + ConnectionBudget.Direct;
        int size = (budget.Available / Math.Max(1, pool.Hosts.Count * pool.ExpectedPools)) - pool.ReservePoolSize;
        // If the reserve does not fit, the pools get all available connections.
        int whole = size + pool.ReservePoolSize;
        return fix.OneOf(
            whole <= 0 ? null
                : size > 0 ? fix.Change("lower", "pgbouncer.defaultPoolSize", size)
                : whole >= pool.DefaultPoolSize ? fix.Change("lower", "pgbouncer.reservePoolSize", whole - pool.DefaultPoolSize)
                : $"{fix.Change("lower", "pgbouncer.defaultPoolSize", whole)} and "
                    + $"{fix.And.Change("lower", "pgbouncer.reservePoolSize", 0)}",
            fix.Change("raise", "postgres.parameters.max_connections", enough),
            whole <= 0 ? fix.Remove("pgbouncer.expectedPools", "remove expectedPools") : null,
            whole <= 0 ? fix.RemoveParameter("max_connections", "remove max_connections to use the default") : null
        );
    }

    private static string Count(int count, string noun) => count == 1 ? $"1 {noun}" : $"{count} {noun}s";

    private static string Cap(PgBouncerTopology pool)
    {
        if (pool.PoolConnections == pool.DefaultPoolSize + pool.ReservePoolSize)
            return "";
        return pool.PoolConnections == pool.MaxDatabaseConnections ? ", at most maxDatabaseConnections"
            : pool.PoolConnections == pool.MaxUserConnections ? ", at most maxUserConnections"
            : ", at most maxClientConnections";
    }
}
