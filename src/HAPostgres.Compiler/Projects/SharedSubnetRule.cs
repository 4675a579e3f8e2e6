using HAPostgres.Estimates;

namespace HAPostgres.Projects;

internal sealed class SharedSubnetRule : ClaimRule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG7103", "Two clusters use the same subnet", RuleSeverity.Warning);

    protected override IEnumerable<Claim> ClaimsOf(ClusterTopology topology) =>
        OverlayNetwork
            .Of(topology)
            .Where(static n => n.Subnet is not null)
            .Select(static n => new Claim(n.Subnet!, $"{n.Setting}.subnet", n.Subnet!));

    protected override string Describe(string second, string first, IReadOnlyList<string> claims) =>
        $"{second} and {first} both use {string.Join(", ", claims)}, but Swarm assigns a subnet to only one network. "
        + $"{Otherwise("subnet")}";
}
