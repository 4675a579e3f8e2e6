namespace HAPostgres.Changes;

internal sealed class SlotLeavesRule : ChangeRule
{
    public override RuleDescriptor Descriptor { get; } = Warning("HAPG2202", "A replication slot is dropped");

    public override IEnumerable<Violation> Check(TopologyChange change)
    {
        foreach (PermanentSlot slot in change.Deployed.Patroni.Slots)
        {
            PermanentSlot? now = change.Wanted.Patroni.Slots.FirstOrDefault(s => s.Name == slot.Name);
            if (now == slot)
                continue;
            string what = now is null
                ? "was removed from the manifest, so 'deploy' drops it"
                : "has changed, so Patroni drops and recreates it";
            yield return $"the slot \"{slot.Name}\" {what}. Its retained WAL is released, and its consumer loses its position and "
                + "must resynchronize. Stop the consumer first, because an active slot cannot be dropped";
        }
    }
}
