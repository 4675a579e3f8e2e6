namespace HAPostgres.Rules;

internal sealed class SlotNamesRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG2015", "Replication slot name is already in use", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        PatroniTopology patroni = context.Topology.Patroni;
        if (patroni.Slots.Count == 0)
            return;
        Dictionary<string, int> members = Positions.Of(patroni.Members.Select(static m => m.SlotName));
        var names = new HashSet<string>(StringComparer.Ordinal);
        for (int i = 0; i < patroni.Slots.Count; i++)
        {
            string name = patroni.Slots[i].Name;
            bool isNew = names.Add(name);
            if (members.TryGetValue(name, out int member))
                context.Report(
                    Descriptor,
                    $"slot \"{name}\" has the same name as the slot that Patroni manages for member \"{patroni.Members[member].Name}\". "
                        + "Choose another name",
                    $"patroni.slots[{i}].name",
                    "patroni.members"
                );
            else if (name.StartsWith(PatroniMember.DefaultSlotPrefix, StringComparison.Ordinal))
                context.Report(
                    Descriptor,
                    $"slot \"{name}\" uses the prefix of member slots, which Patroni drops when the member is down. Choose a name that "
                        + $"does not start with \"{PatroniMember.DefaultSlotPrefix}\"",
                    $"patroni.slots[{i}].name"
                );
            else if (!isNew)
                context.Report(Descriptor, $"slot \"{name}\" is listed twice. Choose another name", $"patroni.slots[{i}].name");
        }
    }
}
