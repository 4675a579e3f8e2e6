namespace HAPostgres.Rules;

internal sealed class QueryWaitTimeoutRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG4003", "Waiting clients time out before a failover completes", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        Duration waits = context.Topology.PgBouncer.QueryWaitTimeout;
        if (waits < context.Recovery.HostLost)
            Report(context, context.Recovery.HostLost, "a host failure", "patroni.ttl");
        // PostgreSQL may get time to recover first, which counts where the manifest chose how long clients wait.
        else if (
            context.Topology.Patroni.PrimaryStartTimeout.Milliseconds > 0
            && context.Recovery.ContainerLost is Duration longest
            && waits < longest
            && context.States("pgbouncer.queryWaitTimeout")
        )
            Report(context, longest, "a crash", "patroni.primaryStartTimeout");
    }

    private void Report(RuleContext context, Duration longest, string fault, string setting) =>
        context.Report(
            Descriptor,
            $"queryWaitTimeout is {context.Topology.PgBouncer.QueryWaitTimeout}, but a failover can take {longest} after {fault}. "
                + $"PgBouncer would disconnect waiting clients before it completes. Raise queryWaitTimeout to {longest} or more, or "
                + $"lower {setting}",
            "pgbouncer.queryWaitTimeout",
            setting,
            "patroni.loopWait"
        );
}
