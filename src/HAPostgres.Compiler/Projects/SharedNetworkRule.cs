namespace HAPostgres.Projects;

internal sealed class SharedNetworkRule : ClaimRule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG7101", "Two clusters use the same network", RuleSeverity.Error);

    protected override IEnumerable<Claim> ClaimsOf(ClusterTopology topology) =>
        [
            new Claim(topology.Networks.Application, "networks.application.name", topology.Networks.Application),
            // The stack's own networks have its name before theirs.
            InsideStack(topology.Name, topology.Networks.Internal, "networks.internal.name"),
            InsideStack(topology.Name, topology.Networks.Backend, "networks.backend.name"),
        ];

    protected override string Describe(string second, string first, IReadOnlyList<string> claims) =>
        $"{second} and {first} both use the network {string.Join(", ", claims)} and have the same service names. An application "
        + $"that connects to \"{ServiceNames.PgBouncer}\" could reach either cluster. {Otherwise("networks.application")}";

    private static Claim InsideStack(string stack, string network, string setting) =>
        new($"{stack}_{network}", setting, $"{stack}_{network}");
}
