namespace HAPostgres.Rules;

internal sealed class NoReplicaRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG1006", "The cluster has no replica", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        int members = context.Topology.Patroni.Members.Count;
        if (members == 1)
            context.Report(
                Descriptor,
                "the cluster has only one PostgreSQL member and cannot fail over. Place members on at least two hosts, or on three so "
                    + "that replication continues after a host failure",
                "patroni.members",
                "hosts"
            );
    }
}
