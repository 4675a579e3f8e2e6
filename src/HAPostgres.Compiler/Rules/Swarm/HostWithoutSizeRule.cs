namespace HAPostgres.Rules;

/// <summary>Every member may lead, so all get the sizes of the smallest host; one that states nothing is taken for a small one.</summary>
internal sealed class HostWithoutSizeRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG7033", "A host without a memory size reduces the memory of all members", RuleSeverity.Warning);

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
                $"host \"{topology.Hosts[unstated].Name}\" has no \"memory\" setting, so 4GB is assumed. This limits PostgreSQL to "
                    + $"{limit} on every host, although other hosts have {stated} or more. Specify {{ \"name\": "
                    + $"\"{topology.Hosts[unstated].Name}\", \"memory\": \"…\" }}, or set patroni.resources.limits.memory",
                FormattableString.Invariant($"hosts[{unstated}]")
            );
    }
}
