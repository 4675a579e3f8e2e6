namespace HAPostgres.Rules;

internal sealed class QueryWaitTimeoutRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG4003", "Waiting clients time out before a failover completes", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        Duration waits = context.Topology.PgBouncer.QueryWaitTimeout;
        if (waits < context.Recovery.HostLost)
            Report(context, waits, context.Recovery.HostLost, "a host failure", "patroni.ttl");
        // PostgreSQL may get time to recover first, which counts where the manifest chose how long clients wait.
        else if (
            context.Topology.Patroni.PrimaryStartTimeout.Milliseconds > 0
            && context.Recovery.ContainerLost is Duration longest
            && waits < longest
            && context.States("pgbouncer.queryWaitTimeout")
        )
            Report(context, waits, longest, "a crash", "patroni.primaryStartTimeout");
    }

    private void Report(RuleContext context, Duration waits, Duration longest, string fault, string setting) =>
        context.Report(
            Descriptor,
            fix =>
                $"queryWaitTimeout is {waits}, but a failover can take {longest} after {fault}. PgBouncer would disconnect waiting "
                + "clients before it completes. "
                + fix.OneOf(
                    fix.Change("raise", "pgbouncer.queryWaitTimeout", longest),
                    ShorterTimeouts.Find(context.Topology, e =>
                        e.HostLost <= waits && (longest == context.Recovery.HostLost || e.ContainerLost <= waits)
                    )
                        is { } faster
                        ? fix.Apply(faster)
                        : null
                ),
            "pgbouncer.queryWaitTimeout",
            setting,
            "patroni.loopWait"
        );
}
