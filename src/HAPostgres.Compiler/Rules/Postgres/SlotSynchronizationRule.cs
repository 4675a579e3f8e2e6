namespace HAPostgres.Rules;

internal sealed class SlotSynchronizationRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG3027", "Logical slots are not synchronized to replicas", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        PostgresTopology postgres = context.Topology.Postgres;
        // A parameter of 17 and later.
        if (postgres.FindParameter("sync_replication_slots") is null || postgres.Setting("sync_replication_slots") != "on")
            return;
        if (context.Topology.Patroni.Slots.FirstOrDefault(static s => s.Database is not null) is { } slot)
        {
            context.Report(
                Descriptor,
                fix =>
                    $"sync_replication_slots is on, but Patroni copies the slot '{slot.Name}' to the replicas. "
                    + "PostgreSQL then synchronizes no slot, because that name is in use. "
                    + "Declare all logical slots in patroni.slots, "
                    + $"and set the parameter to {fix.SetParameter("sync_replication_slots", "off")}.",
                "postgres.parameters.sync_replication_slots"
            );
            return;
        }
        (string Name, string Needed)[] missing = [.. s_needed.Where(n => postgres.Setting(n.Name) != n.Needed)];
        if (missing.Length == 0)
            return;
        string found = string.Join(" and ", missing.Select(n => $"{n.Name} is {postgres.Setting(n.Name)}"));

        context.Report(
            Descriptor,
            fix =>
                $"sync_replication_slots is on, but {found}. Replicas do not synchronize slots, so a failover breaks every subscription. "
                + fix.First(f => $"set {string.Join(" and ", missing.Select(n => $"{n.Name} to {f.SetParameter(n.Name, n.Needed)}"))}"),
            ["postgres.parameters.sync_replication_slots", .. missing.Select(static n => $"postgres.parameters.{n.Name}")]
        );
    }

    /// <summary>ValidateSlotSyncParams of PostgreSQL's slotsync.c; the rest of what it asks for is Patroni's.</summary>
    private static readonly (string Name, string Needed)[] s_needed = [("wal_level", "logical"), ("hot_standby_feedback", "on")];
}
