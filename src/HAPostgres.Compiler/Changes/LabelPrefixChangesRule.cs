namespace HAPostgres.Changes;

internal sealed class LabelPrefixChangesRule : ChangeRule
{
    public override RuleDescriptor Descriptor { get; } = Warning("HAPG1203", "The node label prefix changes");

    public override IEnumerable<Violation> Check(TopologyChange change)
    {
        if (change.Deployed.LabelPrefix != change.Wanted.LabelPrefix)
            yield return $"labelPrefix changes from \"{change.Deployed.LabelPrefix}\" to \"{change.Wanted.LabelPrefix}\", which "
                + "updates every service. Run 'setup' first to add the new labels to the nodes. The old labels remain "
                + "until you remove them";
    }
}
