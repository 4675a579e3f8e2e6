namespace HAPostgres.Rules;

internal sealed class StandbyOfItselfRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG9316", "standbyOf lists a host of the standby cluster itself", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        ClusterTopology topology = context.Topology;
        for (int i = 0; i < topology.StandbyOf?.Hosts.Count; i++)
        {
            string name = topology.StandbyOf.Hosts[i];
            if (topology.HasName(name))
                context.Report(
                    Descriptor,
                    $"\"{name}\" is a host of {topology.Name} itself, and its proxy does not route to the leader of "
                        + $"{topology.StandbyOf.Cluster}. Use a reachable name or address of a host in the primary cluster",
                    FormattableString.Invariant($"standbyOf.hosts[{i}]"),
                    "hosts"
                );
        }
    }
}
