namespace HAPostgres.Rules;

internal sealed class SmallRepositoryRule : Rule
{
    /// <summary>What compression leaves of usual tables, as a divisor.</summary>
    private const int Compression = 3;

    public override RuleDescriptor Descriptor { get; } =
        new("HAPG9122", "A repository's disk is too small for the retained backups", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        ClusterTopology topology = context.Topology;
        if (topology.Backup is not { } backup || topology.Hosts.All(static h => h.Disk is null))
            return;
        ByteSize? data = Disk(h => topology.Patroni.Members.Any(m => m.Host == h));
        for (int i = 0; i < backup.Repositories.Count; i++)
        {
            // The next one is written before the oldest is deleted.
            int kept = backup.KeepFull + 1;
            if (
                backup.Repositories[i].Host is string host
                && Disk(h => h == host) is ByteSize disk
                && disk * Compression / kept < data / 10
            )
                context.Report(
                    Descriptor,
                    $"the {disk} disk of \"{host}\" must hold {kept} full backups (retention.full {backup.KeepFull} plus the backup in "
                        + "progress). Even at 3:1 compression, backups fail once the data exceeds "
                        + $"{(disk * Compression / kept).Gigabytes:0}GB, although the members' disks hold {data}. Retain fewer backups, "
                        + "or use a larger disk",
                    FormattableString.Invariant($"backup.repositories[{i}].host"),
                    "backup.retention.full",
                    "hosts"
                );
        }

        ByteSize? Disk(Func<string, bool> counts) => topology.Hosts.Where(h => counts(h.Name)).Select(static h => h.Disk).Min();
    }
}
