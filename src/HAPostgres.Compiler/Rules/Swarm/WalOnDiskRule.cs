using HAPostgres.Resolving;

namespace HAPostgres.Rules;

internal sealed class WalOnDiskRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG7010", "Retained WAL can fill the disk", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        ClusterTopology topology = context.Topology;
        ByteSize wal = topology.Postgres.Memory("max_wal_size", default);
        (string keeper, ByteSize kept) = Kept(topology);
        string path = keeper == Queue ? Queue : Fixes.PathOf(keeper);
        HashSet<string>? members = null;
        HostsAtFault? found = HostsAtFault.Find(topology.Hosts, host =>
            host.Disk is ByteSize disk
            && wal + kept >= disk
            && (members ??= [.. topology.Patroni.Members.Select(static m => m.Host)]).Contains(host.Name)
                ? (wal + kept).Bytes - disk.Bytes
                : null
        );
        if (found is not null)
            context.Report(
                Descriptor,
                fix =>
                    $"max_wal_size {wal} + {keeper} {kept} = {wal + kept}, but the disk of \"{found.Worst.Name}\"{found.Others} has "
                    + $"{found.Worst.Disk}. If a {(keeper == Queue ? "repository" : "replica")} is unavailable for long enough, WAL "
                    + "fills the disk and PostgreSQL stops. "
                    + Remedy(fix, context, kept > wal ? [path, Wal] : [Wal, path], found.Worst.Disk!.Value),
                path,
                Wal,
                $"hosts[{found.Index}].disk"
            );
    }

    public static bool Fills(ClusterTopology topology, ByteSize disk) =>
        topology.Postgres.Memory("max_wal_size", default) + Kept(topology).Kept >= disk;

    private const string Queue = "backup.archiveQueue",
        Wal = "postgres.parameters.max_wal_size";

    /// <param name="sizes">The paths of both sizes, the larger first.</param>
    private static string Remedy(Advice fix, RuleContext context, string[] sizes, ByteSize disk) =>
        sizes.Where(context.States).ToArray() is [string largest, ..] stated
            ? fix.Best(
                f => f.Change("lower", largest, HostSizes.WholeMegabytes(disk / 4)),
                f => $"{f.Apply([.. stated.Select(static path => new ManifestEdit(path, null))])} to derive the sizes from the disk"
            )
            : "Use a larger disk";

    // The same files of WAL wait for a replica and for the archive, so the larger of the two counts.
    public static (string Keeper, ByteSize Kept) Kept(ClusterTopology topology)
    {
        ByteSize slots = topology.Postgres.Memory("max_slot_wal_keep_size", default);
        return topology.Backup is { ArchiveQueue: ByteSize queue } && slots < queue ? (Queue, queue) : ("max_slot_wal_keep_size", slots);
    }
}
