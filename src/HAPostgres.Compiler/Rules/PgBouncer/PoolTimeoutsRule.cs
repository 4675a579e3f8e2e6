namespace HAPostgres.Rules;

internal sealed class PoolTimeoutsRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG4030", "PgBouncer timeout has no effect or is too short", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        PgBouncerTopology pool = context.Topology.PgBouncer;
        HAProxyTopology proxy = context.Topology.HAProxy;
        if (pool.ServerLifetime < s_shortestLife)
            context.Report(
                Descriptor,
                $"serverLifetime is {pool.ServerLifetime}, so PgBouncer constantly reopens server connections while clients wait. Use "
                    + "the default of 1h",
                "pgbouncer.serverLifetime"
            );
        else if (pool.ServerIdleTimeout > pool.ServerLifetime)
            context.Report(
                Descriptor,
                $"serverIdleTimeout {pool.ServerIdleTimeout} has no effect, because serverLifetime {pool.ServerLifetime} closes the "
                    + $"connection first. Lower serverIdleTimeout to {pool.ServerLifetime} or less, or raise serverLifetime",
                "pgbouncer.serverIdleTimeout",
                "pgbouncer.serverLifetime"
            );
        if (pool.ServerConnectTimeout < proxy.ConnectTimeout && context.States("pgbouncer.serverConnectTimeout"))
            context.Report(
                Descriptor,
                $"serverConnectTimeout {pool.ServerConnectTimeout} is shorter than haproxy.connectTimeout {proxy.ConnectTimeout}, so "
                    + "PgBouncer abandons a connection through HAProxy while HAProxy is still connecting. Set it to "
                    + $"{proxy.ConnectTimeout} or more, or lower haproxy.connectTimeout",
                "pgbouncer.serverConnectTimeout",
                "haproxy.connectTimeout"
            );
        if (pool.QueryWaitTimeout < pool.ServerConnectTimeout)
            context.Report(
                Descriptor,
                $"queryWaitTimeout {pool.QueryWaitTimeout} is shorter than serverConnectTimeout {pool.ServerConnectTimeout}, so a client "
                    + "can time out while PgBouncer is still connecting to the server. Set queryWaitTimeout to "
                    + $"{pool.ServerConnectTimeout} or more",
                "pgbouncer.queryWaitTimeout",
                "pgbouncer.serverConnectTimeout"
            );
    }

    private static readonly Duration s_shortestLife = Duration.FromSeconds(30);
}
