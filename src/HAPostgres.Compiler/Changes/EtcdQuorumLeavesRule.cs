namespace HAPostgres.Changes;

internal sealed class EtcdQuorumLeavesRule : ChangeRule
{
    public override RuleDescriptor Descriptor { get; } = Error("HAPG6201", "The change breaks etcd's quorum");

    public override IEnumerable<Violation> Check(TopologyChange change)
    {
        EtcdTopology before = change.Deployed.Etcd;
        if (!change.KeepsEtcdQuorum)
            yield return $"the change keeps only {change.EtcdMembersKept} of {before.Members.Count} etcd members, but the quorum "
                + $"is {before.Quorum}. Without a quorum, etcd rejects writes and the PostgreSQL leader cannot renew its "
                + $"lock. {Advice(before, change.Wanted.Etcd)}";
    }

    // HAPG6001 rejects two members, so no sequence of deployments leads from three members to one.
    private static string Advice(EtcdTopology before, EtcdTopology wanted)
    {
        int smallestOddMajority = before.Quorum | 1;
        return (before.Members.Count, wanted.Members.Count) switch
        {
            (1, _) => "Keep the current member. To replace it, first add two members in a separate deployment",
            (_, 1) => $"etcd cannot shrink to one member. Keep at least {smallestOddMajority} of the members",
            _ => $"Change at most {before.Members.Count - before.Quorum} of the members per deployment",
        };
    }
}
