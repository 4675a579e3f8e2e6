namespace HAPostgres.Rules;

/// <summary>Every member may lead, so all get the sizes of the smallest host; one that states nothing is taken for a small one.</summary>
internal sealed class HostWithoutSizeRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG7033", "A host without its size makes PostgreSQL small on all hosts", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        ClusterTopology topology = context.Topology;
        bool sizedByHosts = context.Manifest.Patroni.Resources.Limits.Memory is null;
        int unstated = sizedByHosts ? topology.Hosts.ToList().FindIndex(static h => h.Memory is null) : -1;
        ByteSize? least = topology.Hosts.Select(static h => h.Memory).Min();
        ByteSize limit = topology.Patroni.Resources.MemoryLimit;
        if (unstated >= 0 && least is ByteSize stated && stated * 5 / 8 > limit)
            context.Report(
                Descriptor,
                $"\"{topology.Hosts[unstated].Name}\" states no memory and is taken for a host of 4GB, so PostgreSQL gets {limit} on every "
                    + $"host, although the others have {stated} or more. Write {{ \"name\": \"{topology.Hosts[unstated].Name}\", "
                    + "\"memory\": \"…\" }, or state patroni.resources.limits.memory",
                FormattableString.Invariant($"hosts[{unstated}]")
            );
    }
}
