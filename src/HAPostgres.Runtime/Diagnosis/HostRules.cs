using System.Globalization;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Probes;
using static HAPostgres.Runtime.Diagnosis.Finding;
using static HAPostgres.Runtime.Invocation;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>Each host needs disk space, a correct clock and suitable kernel settings.</summary>
internal sealed class HostRules(ClusterTopology manifest, ClusterState state) : Rules(manifest, state)
{
    public const int NearlyFull = 80;
    public const int Full = 90;
    private const int Exhausted = 99;

    /// <summary>In seconds. A larger error misdates commits and backups enough to spoil a point-in-time recovery.</summary>
    private const double ClockError = 60;
    private const double ClockTolerance = 2;

    // The kernel advice is for dedicated database hosts.
    public override IEnumerable<Finding> Find() =>
        State.KnownHosts.SelectMany(host => Clock(host).Concat(Disks(host)).Concat(Manifest.IsDevelopment ? [] : Kernel(host)));

    private IEnumerable<Finding> Clock(HostFacts host)
    {
        (double skew, string direction) = (Math.Abs(host.ClockSkew), host.ClockSkew > 0 ? "ahead of" : "behind");
        string what = string.Create(CultureInfo.InvariantCulture, $"the clock is at least {skew:0.0} s {direction} this machine's");
        // If all hosts agree with each other, this machine's clock may be the wrong one.
        if (skew > ClockError && State.KnownHosts.Any(other => Math.Abs(other.ClockSkew - host.ClockSkew) > ClockError))
            // A pooler can keep rejecting logins after its clock has been set back.
            yield return Problem("clock-skew", host.Node, what)
                .First("Correct the clock, and enable chrony or systemd-timesyncd.")
                .Run(Hapg("restart --poolers"));
        else if (skew > ClockTolerance)
            yield return Warning("clock-skew", host.Node, what).Advise("Run chrony or systemd-timesyncd on every host.");
    }

    private IEnumerable<Finding> Disks(HostFacts host)
    {
        const string Enlarge = "Enlarge the disk, or delete files that do not belong to the cluster. Never delete files in pg_wal.";
        foreach (DiskUse disk in host.Disks)
        {
            Finding space = Used("disk-space", disk.Space, $"the disk that holds {disk.Path} is {disk.Space}% full");
            // Several paths can be on one file system.
            if (
                new TemporaryFileRules(Manifest, State).FilledDisks(host).Any(f => (f.Disk.Bytes, f.Disk.Space) == (disk.Bytes, disk.Space))
            )
                yield return space.As(disk.Space >= Exhausted ? FindingRole.Suspect : FindingRole.Symptom);
            else if (disk.Space >= Exhausted)
                yield return Repair(space.As(FindingRole.Cause).First(Enlarge));
            else if (disk.Space >= NearlyFull)
                yield return space.Advise($"{Enlarge} Check for inactive replication slots, which retain WAL.");
            if (disk.Inodes >= NearlyFull)
                yield return Used("disk-inodes", disk.Inodes, $"{disk.Inodes}% of the inodes on the disk that holds {disk.Path} are in use")
                    .Advise("Remove unused files, for example with 'docker image prune' and 'docker container prune'.");
        }

        Finding Used(string id, int? percent, string what) =>
            new(id, percent >= Full ? Severity.Problem : Severity.Warning, host.Node, what);
    }

    private static IEnumerable<Finding> Kernel(HostFacts host)
    {
        if (host.Kernel.GetValueOrDefault("vm.overcommit_memory") is ("0" or "1") and var mode)
            yield return Advice("overcommit", host.Node, $"vm.overcommit_memory is {mode}, so a lack of memory may kill PostgreSQL")
                .Advise("If the host is dedicated to the cluster, run 'sysctl -w vm.overcommit_memory=2' and adjust vm.overcommit_ratio.");
        if (int.TryParse(host.Kernel.GetValueOrDefault("vm.swappiness"), out int swappiness) && swappiness > 10)
            yield return Advice("swappiness", host.Node, $"vm.swappiness is {swappiness}, so the kernel may swap out database memory")
                .Advise("Run 'sysctl -w vm.swappiness=1', and persist the setting in /etc/sysctl.d.");
        if (host.Kernel.GetValueOrDefault("transparent_hugepage") == "always")
            yield return Advice("huge-pages", host.Node, "transparent huge pages are always enabled, so compaction can stall processes")
                .Advise("Run 'echo madvise > /sys/kernel/mm/transparent_hugepage/enabled' now and at every boot.");
    }
}
