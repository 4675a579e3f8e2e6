namespace HAPostgres.Rules;

internal sealed class MtuRule : Rule
{
    /// <summary>The least that IPv6, and therefore common VPNs, allow; and the largest common jumbo frame.</summary>
    private const int Least = 1280,
        Most = 9216;

    public override RuleDescriptor Descriptor { get; } = new("HAPG1018", "Implausible MTU", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        if (context.Topology.Networks.Mtu is int mtu and (< Least or > Most))
            context.Report(
                Descriptor,
                $"networks.mtu is {mtu}, outside the usual range of {Least} to {Most}. "
                    + (mtu < Least ? "Small packets slow down replication" : "Connections hang on packets that the network cannot carry")
                    + ". Use the MTU that \"ip link\" shows for the interface between the hosts",
                "networks.mtu"
            );
    }
}
