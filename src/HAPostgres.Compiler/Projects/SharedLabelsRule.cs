namespace HAPostgres.Projects;

internal sealed class SharedLabelsRule : ClaimRule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG1102", "Two clusters use the same node labels", RuleSeverity.Error);

    protected override IEnumerable<Claim> ClaimsOf(ClusterTopology topology) =>
        [new Claim(topology.LabelPrefix, "labelPrefix", topology.LabelPrefix)];

    protected override string Describe(string second, string first, IReadOnlyList<string> claims) =>
        $"{second} and {first} both use the node label prefix \"{claims[0]}\". Each cluster would run PgBouncer and HAProxy on "
        + $"the hosts of both, and removing one cluster's labels would stop the other's services. {Otherwise("labelPrefix")}";
}
