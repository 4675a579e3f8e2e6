namespace HAPostgres.Rules;

internal sealed class HostProcessorsRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG7005", "CPU reservations exceed a host's CPUs", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        HostsAtFault? found = HostsAtFault.Find(context.Topology.Hosts, host =>
            host.Cpus is decimal cpus && Reserved(context, host) is var sum && sum > cpus ? sum - cpus : null
        );
        if (found is not { Index: int index, Worst: { Cpus: decimal has } worst })
            return;
        decimal total = Reserved(context, worst);
        string parts = string.Join(
            " + ",
            context.PlacedByHost[worst.Name].Select(static p => FormattableString.Invariant($"{p.Name} {p.Resources.CpuReservation}"))
        );
        context.Report(
            Descriptor,
            fix =>
                $"CPU reservations on \"{worst.Name}\"{found.Others} add up to "
                + FormattableString.Invariant($"{parts} = {total}, but the host has {has}. ")
                + "Swarm would leave one of the tasks pending (\"no suitable node\"). "
                + FormattableString.Invariant($"The reservations must be {total - has} lower in total")
                + HostShares.Lower(fix, context, worst, ["reservations.cpus"], r =>
                    r.CpuReservation > total - has ? r.CpuReservation - (total - has) : null
                ),
            $"hosts[{index}].cpus",
            "patroni.resources.reservations.cpus"
        );
    }

    private static decimal Reserved(RuleContext context, HostTopology host) =>
        context.PlacedByHost[host.Name].Sum(static p => p.Resources.CpuReservation);
}
