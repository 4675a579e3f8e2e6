namespace HAPostgres.Rules;

internal sealed class QuorumInOneFailureDomainRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG1007", "etcd loses quorum if one failure domain fails", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        EtcdTopology etcd = context.Topology.Etcd;
        Dictionary<string, string> domains = context.DomainByHost;
        foreach (var domain in etcd.Members.Where(m => domains.ContainsKey(m.Host)).GroupBy(m => domains[m.Host]))
        {
            if (etcd.Members.Count > 1 && etcd.Members.Count - domain.Count() < etcd.Quorum)
                context.Report(
                    Descriptor,
                    $"failure domain \"{domain.Key}\" contains {domain.Count()} of {etcd.Members.Count} etcd members. Its failure leaves "
                        + $"{etcd.Members.Count - domain.Count()}, but the quorum is {etcd.Quorum}. Spread the members across three "
                        + "failure domains",
                    "etcd.members",
                    "hosts"
                );
        }
    }
}
