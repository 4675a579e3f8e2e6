using HAPostgres.Estimates;

namespace HAPostgres.Rules;

internal sealed class SubnetOverlapRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG1015", "Two subnets overlap", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        List<(string Path, Subnet Subnet)> before = [];
        foreach (OverlayNetwork network in OverlayNetwork.Of(context.Topology).Where(static n => n.Subnet is not null))
        {
            (string path, Subnet subnet) = ($"{network.Setting}.subnet", Subnet.Parse(network.Subnet!));
            foreach ((string other, Subnet taken) in before.Where(b => b.Subnet.Overlaps(subnet)).Take(1))
                context.Report(
                    Descriptor,
                    $"{path} ({subnet}) overlaps {other} ({taken}). Swarm allocates the addresses to only one network, so containers on "
                        + "the other network cannot start. Choose an unused subnet",
                    path,
                    other
                );
            before.Add((path, subnet));
        }
    }
}
