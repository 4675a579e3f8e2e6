namespace HAPostgres.Projects;

internal sealed class SharedStandbySlotRule : ClaimRule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG9314", "Two standby clusters use the same replication slot", RuleSeverity.Warning);

    /// <summary>The slot is the other cluster's, wherever these run.</summary>
    protected override string ScopeOf(ClusterTopology topology) => "";

    protected override IEnumerable<Claim> ClaimsOf(ClusterTopology topology) =>
        topology.StandbyOf is { Slot: string slot } followed
            ? [new Claim($"{followed.Cluster}/{slot}", "standbyOf.slot", $"\"{slot}\" of {followed.Cluster}")]
            : [];

    protected override string Describe(string second, string first, IReadOnlyList<string> claims) =>
        $"{second} and {first} both stream from the slot {claims[0]}, but a slot supports only one consumer at a time. Declare "
        + "a separate slot for each standby cluster";
}
