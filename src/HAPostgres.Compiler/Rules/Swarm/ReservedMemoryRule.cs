namespace HAPostgres.Rules;

internal sealed class ReservedMemoryRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG7030", "Memory reservations exceed a host's memory", RuleSeverity.Error);

    /// <summary>Whether Swarm would find no place for all that is to run on the host.</summary>
    public static bool Exceeds(RuleContext context, HostTopology host) =>
        host.Memory is ByteSize memory && Reserved(context, host) > memory;

    public override void Check(RuleContext context)
    {
        HostsAtFault? found = HostsAtFault.Find(context.Topology.Hosts, host =>
            Exceeds(context, host) ? Reserved(context, host).Bytes - host.Memory!.Value.Bytes : null
        );
        if (found is not null)
            context.Report(
                Descriptor,
                fix =>
                    $"memory reservations on \"{found.Worst.Name}\"{found.Others} add up to {Sum(context, found.Worst)} = "
                    + $"{Reserved(context, found.Worst)}, but the host has {found.Worst.Memory}. Swarm would leave one of the tasks "
                    + "pending (\"no suitable node\"). The reservations must be lower. By default, each is half of the service's limit"
                    + HostShares.Lower(fix, context, found.Worst, ["reservations.memory", "limits.memory"], r =>
                        HostShares.Less(r.MemoryReservation, Reserved(context, found.Worst).Bytes - found.Worst.Memory!.Value.Bytes)
                    ),
                $"hosts[{found.Index}].memory",
                "patroni.resources.reservations.memory",
                "patroni.resources.limits.memory"
            );
    }

    private static string Sum(RuleContext context, HostTopology host) =>
        string.Join(" + ", context.PlacedByHost[host.Name].Select(static p => $"{p.Name} {p.Resources.MemoryReservation}"));

    private static ByteSize Reserved(RuleContext context, HostTopology host) =>
        context.PlacedByHost[host.Name].Aggregate(default(ByteSize), static (sum, p) => sum + p.Resources.MemoryReservation);
}
