namespace HAPostgres.Changes;

internal sealed class EtcdQuorumLeavesRule : ChangeRule
{
    public override RuleDescriptor Descriptor { get; } = Error("HAPG6201", "The change breaks etcd's quorum");

    public override IEnumerable<string> Check(TopologyChange change)
    {
        EtcdTopology before = change.Deployed.Etcd;
        if (!change.KeepsEtcdQuorum)
            yield return $"the change keeps only {change.EtcdMembersKept} of {before.Members.Count} etcd members, but the quorum "
                + $"is {before.Quorum}. Without a quorum, etcd rejects writes and the PostgreSQL leader cannot renew its "
                + $"lock. Change at most {before.Members.Count - before.Quorum} of the members per deployment";
    }
}
