namespace HAPostgres.Rules;

internal sealed class MemberCountRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG6001", "The number of etcd members is even or too large", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        EtcdTopology etcd = context.Topology.Etcd;
        int count = etcd.Members.Count;
        if (count == 0)
            context.Report(
                Descriptor,
                "etcd has no members, but Patroni needs etcd for the leader lock. List three hosts in etcd.members",
                "etcd.members"
            );
        else if (count % 2 == 0)
            context.Report(
                Descriptor,
                $"etcd has {count} members and a quorum of {etcd.Quorum}, so it tolerates no more failures than a "
                    + $"{count - 1}-member cluster. Use an odd number of members, such as 3 or 5",
                "etcd.members",
                "hosts"
            );
        else if (count > 7)
            context.Report(
                Descriptor,
                $"etcd has {count} members, and every write waits for {etcd.Quorum} of them. The recommended maximum is 7. Use 3 or 5",
                "etcd.members",
                "hosts"
            );
    }
}
