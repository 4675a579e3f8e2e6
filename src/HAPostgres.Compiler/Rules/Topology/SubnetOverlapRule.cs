using HAPostgres.Estimates;

namespace HAPostgres.Rules;

internal sealed class SubnetOverlapRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG1015", "Two networks have addresses in common", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        List<(string Path, Subnet Subnet)> before = [];
        foreach (OverlayNetwork network in OverlayNetwork.Of(context.Topology).Where(static n => n.Subnet is not null))
        {
            (string path, Subnet subnet) = ($"{network.Setting}.subnet", Subnet.Parse(network.Subnet!));
            foreach ((string other, Subnet taken) in before.Where(b => b.Subnet.Overlaps(subnet)).Take(1))
                context.Report(
                    Descriptor,
                    $"{path} is {subnet}, and {other} is {taken}, which have addresses in common: Swarm gives them to one network "
                        + "only, and containers of the other never start. Choose a free one",
                    path,
                    other
                );
            before.Add((path, subnet));
        }
    }
}
