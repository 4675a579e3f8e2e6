namespace HAPostgres.Rules;

internal sealed class UnreachablePoolSizeRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG4006", "A pool size exceeds a PgBouncer connection limit", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        PgBouncerTopology pool = context.Topology.PgBouncer;
        EquatableArray<RoleTopology> roles = context.Topology.Postgres.Roles;
        int users = Math.Max(1, roles.Count);
        int ofRole = new PoolerLimits(context.Topology).OfAnyRole;
        bool reported =
            context.Manifest.PgBouncer.DefaultPoolSize is not null
            && CheckSize("defaultPoolSize", pool.DefaultPoolSize, "pgbouncer.defaultPoolSize");
        for (int i = 0; i < roles.Count; i++)
        {
            if (pool.PoolsOf(roles[i].Name) is not { } own)
                continue;
            string path = $"postgres.roles[{i}].poolSize";
            CheckSize($"the poolSize of {own.Role}", own.Size, path);
            // HAPG3042 covers a role with a connection limit.
            if (roles[i].ConnectionLimit is null && pool.PoolConnectionsOf(own.Role) > ofRole)
                context.Report(
                    Descriptor,
                    fix =>
                        $"the poolSize of {own.Role} is {own.Size}, but max_connections leaves one role only {ofRole} connections on "
                        + $"each pooler. Lower the poolSize to {fix.Set(path, ofRole)}, or raise max_connections",
                    path
                );
        }
        if (
            !reported
            && pool.MaxUserConnections > 0
            && pool.MinPoolSize > 0
            && pool.MinPoolSize * pool.ExpectedPools > pool.MaxUserConnections * users
        )
            context.Report(
                Descriptor,
                fix =>
                    $"minPoolSize {pool.MinPoolSize} x {pool.ExpectedPools} pools needs more connections than maxUserConnections "
                    + $"{pool.MaxUserConnections} x {roles.Count} roles allows. "
                    + fix.OneOf(
                        fix.Change("raise", "pgbouncer.maxUserConnections", ((pool.MinPoolSize * pool.ExpectedPools) + users - 1) / users),
                        fix.Change("lower", "pgbouncer.minPoolSize", pool.MaxUserConnections * users / pool.ExpectedPools)
                    ),
                "pgbouncer.maxUserConnections",
                "pgbouncer.minPoolSize"
            );

        // Whether a user's limit is too low for the size.
        bool CheckSize(string name, int size, string path)
        {
            var budget = ConnectionBudget.Of(context.Topology);
            // Pools that exceed max_connections are reported by HAPG4001.
            if (pool.MaxDatabaseConnections < size && budget.Pooled <= budget.MaxConnections - budget.Reserved)
                context.Report(
                    Descriptor,
                    fix =>
                        $"{name} is {size}, but maxDatabaseConnections allows only {pool.MaxDatabaseConnections} connections per "
                        + "database across all users. "
                        + fix.OneOf(
                            fix.Change("raise", "pgbouncer.maxDatabaseConnections", size),
                            $"lower {name} to {fix.Set(path, pool.MaxDatabaseConnections)}"
                        ),
                    path,
                    "pgbouncer.maxDatabaseConnections"
                );
            if (pool.MaxClientConnections < size)
                context.Report(
                    Descriptor,
                    fix =>
                        $"{name} is {size}, but maxClientConnections allows only {pool.MaxClientConnections} clients, and each "
                        + "client uses one server connection at a time. "
                        + fix.OneOf(
                            fix.Change("raise", "pgbouncer.maxClientConnections", size),
                            $"lower {name} to {fix.Set(path, pool.MaxClientConnections)}"
                        ),
                    "pgbouncer.maxClientConnections",
                    path
                );
            if (pool.MaxUserConnections == 0 || pool.MaxUserConnections >= size)
                return false;
            context.Report(
                Descriptor,
                fix =>
                    $"{name} is {size}, but maxUserConnections allows only {pool.MaxUserConnections} connections per user across "
                    + "all databases. "
                    + fix.OneOf(
                        fix.Change("raise", "pgbouncer.maxUserConnections", size),
                        $"lower {name} to {fix.Set(path, pool.MaxUserConnections)}"
                    ),
                "pgbouncer.maxUserConnections",
                path
            );
            return true;
        }
    }
}
