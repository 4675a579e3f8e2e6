namespace HAPostgres.Rules;

internal sealed class ProxyConnectionsRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG5001", "HAProxy accepts fewer connections than PgBouncer can open", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        HAProxyTopology proxy = context.Topology.HAProxy;
        int opened = context.Topology.PgBouncer.ServerConnections;
        if (context.Topology.PgBouncer.ReadPools && proxy.PoolConnections < opened)
        {
            context.Report(
                Descriptor,
                fix =>
                    $"HAProxy reserves half of maxConnections {proxy.MaxConnections} for the read pools, but PgBouncer on the same "
                    + $"host can open {opened} server connections. Set maxConnections to "
                    + $"{fix.Set("haproxy.maxConnections", 2L * opened)} or more",
                "haproxy.maxConnections"
            );
        }
    }
}
