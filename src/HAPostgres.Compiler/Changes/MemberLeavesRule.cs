namespace HAPostgres.Changes;

internal sealed class MemberLeavesRule : ChangeRule
{
    public override RuleDescriptor Descriptor { get; } = Error("HAPG1201", "A member with data is removed from the manifest");

    public override string Permission => "--remove-members";

    public override IEnumerable<Violation> Check(TopologyChange change)
    {
        string[] left =
        [
            .. from member in change.Deployed.Patroni.Members
            where change.Wanted.Patroni.Members.All(m => m.Name != member.Name)
            select $"{member.Name} ({member.DataDirectory} on \"{member.Host}\")",
            // Where the change breaks the quorum, HAPG6201 reports it instead.
            .. from member in change.Deployed.Etcd.Members
            where change.KeepsEtcdQuorum && change.Wanted.Etcd.Members.All(m => m.Name != member.Name)
            select $"{member.Name} (volume {member.Volume} on \"{member.Host}\")",
        ];
        if (left.Length > 0)
            yield return $"the manifest no longer lists {string.Join(", ", left)}. Removing a member deletes its service and keeps "
                + $"its data. If this is intended, deploy with {Permission}";
    }
}
