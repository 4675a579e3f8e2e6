using System.Globalization;

namespace HAPostgres.Runtime.Status.Doctor;

/// <summary>What is wrong with a host's clock, disks and kernel.</summary>
internal static class HostFindings
{
    private const int NearlyFull = 80;
    private const int Full = 90;
    private const int Exhausted = 99;

    /// <summary>In seconds. A larger error misdates commits and backups enough to spoil a point-in-time recovery.</summary>
    private const double ClockError = 60;

    /// <summary>Patroni's leases are judged by each host's own clock only in length; logs and certificates by its time.</summary>
    private const double ClockTolerance = 2;

    public static IEnumerable<Finding> Of(DoctorFacts all)
    {
        HostFacts[] hosts =
        [
            .. all.Hosts.Select(static h => h.Look.IsSeen(out HostFacts? facts, out _) ? facts : null).OfType<HostFacts>(),
        ];
        return hosts.SelectMany(host => Clock(host, hosts).Concat(Host(host)));
    }

    private static IEnumerable<Finding> Clock(HostFacts host, HostFacts[] all)
    {
        double skew = Math.Abs(host.ClockSkew);
        string what = string.Create(
            CultureInfo.InvariantCulture,
            $"the clock is at least {skew:0.0} s {(host.ClockSkew > 0 ? "ahead of" : "behind")} this machine's"
        );
        // If all hosts agree with each other, this machine's clock may be the wrong one.
        if (skew > ClockError && all.Any(other => Math.Abs(other.ClockSkew - host.ClockSkew) > ClockError))
            yield return Finding.Of(
                new(host.Node, what)
                {
                    Manual = "Correct the clock, and enable chrony or systemd-timesyncd.",
                    // A pooler can keep rejecting logins after its clock has been set back.
                    Command = "restart --poolers",
                    HasConsequences = false,
                }
            );
        else if (skew > ClockTolerance)
            yield return Finding.Warning(host.Node, what, "Run chrony or systemd-timesyncd on every host.");
    }

    private static IEnumerable<Finding> Host(HostFacts host)
    {
        foreach ((string other, string port) in host.SilentPeers)
            yield return Finding.Warning(
                host.Node,
                $"cannot reach {port}/tcp on {other}, so etcd members may take up to a minute to reconnect after a network partition",
                "Allow this port between the hosts (docs/networking.md), or remove etcd.hostPort from the manifest."
            );
        foreach (DiskUse disk in host.Disks)
        {
            if (disk.Space >= Exhausted)
                yield return Finding.Of(
                    new(host.Node, $"the disk that holds {disk.Path} is {disk.Space}% full")
                    {
                        Manual = "Enlarge the disk, or delete files that do not belong to the cluster. Never delete files in pg_wal.",
                    }
                );
            else if (disk.Space >= NearlyFull)
                yield return new(
                    disk.Space >= Full ? Severity.Problem : Severity.Warning,
                    host.Node,
                    $"the disk that holds {disk.Path} is {disk.Space}% full",
                    "Free space or enlarge the disk, and check for inactive replication slots, which retain WAL. PostgreSQL stops if it "
                        + "cannot write WAL."
                );
            if (disk.Inodes >= NearlyFull)
                yield return new(
                    disk.Inodes >= Full ? Severity.Problem : Severity.Warning,
                    host.Node,
                    $"{disk.Inodes}% of the inodes on the disk that holds {disk.Path} are in use",
                    "Remove unused files, for example with 'docker image prune' and 'docker container prune'."
                );
        }
        if (Value(host, "vm.overcommit_memory") is 0 or 1)
            yield return Finding.Advice(
                host.Node,
                $"vm.overcommit_memory is {host.Kernel["vm.overcommit_memory"]}, so the kernel may kill PostgreSQL if memory runs out",
                "If the host is dedicated to the cluster, run 'sysctl -w vm.overcommit_memory=2' and adjust vm.overcommit_ratio."
            );
        if (Value(host, "vm.swappiness") is > 10)
            yield return Finding.Advice(
                host.Node,
                $"vm.swappiness is {host.Kernel["vm.swappiness"]}, so the kernel may swap out database memory",
                "Run 'sysctl -w vm.swappiness=1', and persist the setting in /etc/sysctl.d."
            );
        if (host.Kernel.GetValueOrDefault("transparent_hugepage") == "always")
            yield return Finding.Advice(
                host.Node,
                "transparent huge pages are always enabled, so memory compaction can stall processes",
                "Run 'echo madvise > /sys/kernel/mm/transparent_hugepage/enabled' now and at every boot."
            );
    }

    private static int? Value(HostFacts host, string setting) =>
        int.TryParse(host.Kernel.GetValueOrDefault(setting), out int value) ? value : null;

    /// <summary>The smallest error, in seconds, of a host's clock that was read between two times of this machine.</summary>
    internal static double Skew(double clock, DateTimeOffset began, DateTimeOffset ended) =>
        clock - Math.Min(Math.Max(clock, Seconds(began)), Seconds(ended));

    private static double Seconds(DateTimeOffset time) => time.ToUnixTimeMilliseconds() / 1000.0;
}
