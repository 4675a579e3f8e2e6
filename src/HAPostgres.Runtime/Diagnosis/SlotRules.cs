using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>No declared logical slot may be lost, and no member may retain WAL for a slot that nothing reads.</summary>
internal sealed class SlotRules(ClusterTopology manifest, ClusterState state) : ActivityRules(manifest, state)
{
    private IEnumerable<string> LostSlots => Members.Values.SelectMany(static m => m.LostSlots).Distinct();

    public override IEnumerable<Finding> Find() => [.. LostSlots.Select(Lost), .. Inactive()];

    private static Finding Lost(string slot) =>
        Finding.Problem("slot-lost", $"slot {slot}", LogicalSlotCopies.Lost).First(LogicalSlotCopies.Replacement);

    private IEnumerable<Finding> Inactive() =>
        from member in Members
        from slot in member.Value.Slots
        where !LostSlots.Contains(slot.Name)
        where !slot.Active && (IsLeader(member.Key) || !IsCopy(slot) || LagsBehindLeader(slot))
        select Of(member.Key, slot);

    /// <summary>Patroni keeps the slots of the members and of the manifest on every replica, where they are always inactive.</summary>
    private bool IsCopy(SlotState slot) =>
        slot.Synced
        || slot.Name.StartsWith(PatroniMember.DefaultSlotPrefix, StringComparison.Ordinal)
        || Deployed.Patroni.Members.Any(m => m.SlotName == slot.Name)
        || IsDeclared(slot);

    private bool IsDeclared(SlotState slot) => Deployed.Patroni.Slots.Concat(Manifest.Patroni.Slots).Any(s => s.Name == slot.Name);

    /// <summary>A copy advances at intervals. A lag within max_wal_size is harmless, because that much WAL is kept anyway.</summary>
    private bool LagsBehindLeader(SlotState copy) =>
        Leader is { } leader
        && copy.RetainedBytes - Members[leader].Slots.Where(s => s.Name == copy.Name).Sum(static s => s.RetainedBytes)
            > Deployed.Postgres.Memory("max_wal_size", new(1 << 30)).Bytes;

    private Finding Of(string member, SlotState slot)
    {
        string place = IsLeader(member) ? $"the leader, {member}" : member,
            what = $"the slot is inactive and retains {Size(slot.RetainedBytes)} of WAL on {place}";
        Finding finding = Finding.Warning("slot-inactive", $"slot {slot.Name}", what);
        if (!IsLeader(member) && IsCopy(slot))
            return finding.Advise($"This copy of the leader's slot does not advance. Run 'logs {member}' to find the cause.");
        if (Deployed.Patroni.Members.FirstOrDefault(m => m.SlotName == slot.Name) is { } owner)
        {
            bool isFenced = MemberServices.Of(Deployed, State.Services).Any(m => m.Name == owner.Name && m.IsFenced);
            return (finding with { Subject = owner.Name })
                .As(FindingRole.Symptom)
                .Advise(isFenced ? MemberRules.Fenced : "Bring back the slot's member.");
        }
        // PostgreSQL allows only letters, digits and underscores in the name.
        return IsDeclared(slot)
            ? finding.Advise("If the slot is no longer needed, remove it from patroni.slots and deploy.")
            : RunOn(member, finding, "If the slot is no longer needed", $"SELECT pg_drop_replication_slot($${slot.Name}$$)");
    }
}
