namespace HAPostgres.Rules;

internal sealed class HostMemoryRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG7002", "Memory limits exceed a host's memory", RuleSeverity.Error) { Suppressible = true };

    public override void Check(RuleContext context)
    {
        // Reservations are less than limits, and Swarm refuses more of them than there is: ReservedMemoryRule.
        HostsAtFault? found = HostsAtFault.Find(context.Topology.Hosts, host =>
            host.Memory is ByteSize memory && Limits(context, host) is var sum && sum > memory && !ReservedMemoryRule.Exceeds(context, host)
                ? sum.Bytes - memory.Bytes
                : null
        );
        if (found is not { Index: int index, Worst: { Memory: ByteSize has } worst })
            return;
        ByteSize total = Limits(context, worst);
        context.Report(
            Descriptor,
            fix =>
                $"memory limits on \"{worst.Name}\"{found.Others} add up to "
                + $"{string.Join(" + ", context.PlacedByHost[worst.Name].Select(static p => $"{p.Name} {p.Resources.MemoryLimit}"))} "
                + $"= {total}, but the host has {has}. Under load, the OOM killer can terminate a service. The limits must be "
                + $"{new ByteSize(total.Bytes - has.Bytes)} lower in total"
                + HostShares.Lower(fix, context, worst, ["limits.memory"], r => HostShares.Less(r.MemoryLimit, total.Bytes - has.Bytes)),
            $"hosts[{index}].memory",
            "patroni.resources.limits.memory"
        );
    }

    private static ByteSize Limits(RuleContext context, HostTopology host) =>
        context.PlacedByHost[host.Name].Aggregate(default(ByteSize), static (sum, p) => sum + p.Resources.MemoryLimit);
}
