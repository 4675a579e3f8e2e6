namespace HAPostgres.Rules;

internal sealed class WalOnDiskRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG7010", "Retained WAL can fill the disk", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        ClusterTopology topology = context.Topology;
        ByteSize wal = topology.Postgres.Memory("max_wal_size", default);
        (string keeper, ByteSize kept) = Kept(topology);
        HashSet<string>? members = null;
        HostsAtFault? found = HostsAtFault.Find(
            topology.Hosts,
            host =>
                host.Disk is ByteSize disk
                && wal + kept >= disk
                && (members ??= [.. topology.Patroni.Members.Select(static m => m.Host)]).Contains(host.Name)
                    ? (wal + kept).Bytes - disk.Bytes
                    : null
        );
        if (found is not null)
            context.Report(
                Descriptor,
                $"max_wal_size {wal} + {keeper} {kept} = {wal + kept}, but the disk of \"{found.Worst.Name}\"{found.Others} has "
                    + $"{found.Worst.Disk}. If a {(keeper == Queue ? "repository" : "replica")} is unavailable for long enough, WAL "
                    + "fills the disk and PostgreSQL stops. Lower the sum to at most half of the disk size",
                keeper == Queue ? Queue : "postgres.parameters.max_slot_wal_keep_size",
                "postgres.parameters.max_wal_size",
                $"hosts[{found.Index}].disk"
            );
    }

    public static bool Fills(ClusterTopology topology, ByteSize disk) =>
        topology.Postgres.Memory("max_wal_size", default) + Kept(topology).Kept >= disk;

    private const string Queue = "backup.archiveQueue";

    // The same files of WAL wait for a replica and for the archive, so the larger of the two counts.
    public static (string Keeper, ByteSize Kept) Kept(ClusterTopology topology)
    {
        ByteSize slots = topology.Postgres.Memory("max_slot_wal_keep_size", default);
        return topology.Backup is { ArchiveQueue: ByteSize queue } && slots < queue ? (Queue, queue) : ("max_slot_wal_keep_size", slots);
    }
}
