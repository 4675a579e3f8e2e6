using static HAPostgres.Artifacts.Monitoring.Alerts;
using static HAPostgres.Artifacts.Monitoring.Severity;

namespace HAPostgres.Artifacts.Monitoring;

/// <summary>Disks, clocks, certificates and versions.</summary>
internal static class HostAlerts
{
    private const string Disk = $"The disk of {Instance} ({{{{ $labels.disk }}}})";

    public static IEnumerable<Alert> Of() =>
        [
            new(
                "DiskNearlyFull",
                Critical,
                FiveMinutes,
                "hapostgres_disk_free_bytes{$} / hapostgres_disk_size_bytes{$} < 0.1",
                $"{Disk} has {{{{ $value | humanizePercentage }}}} left",
                "On a full disk PostgreSQL stops, etcd gives up, and a repository takes no WAL.",
                "docs/troubleshooting.md, \"Disks\"."
            ),
            new(
                "DiskFillsUp",
                Warning,
                Hour,
                "predict_linear(hapostgres_disk_free_bytes{$}[6h], 4 * 86400) < 0",
                $"{Disk} is full within four days at the pace of the last six hours",
                "On a full disk PostgreSQL stops, etcd gives up, and a repository takes no WAL.",
                "Find what grows: a table, WAL that a slot or a failing archive keeps, images and logs of Docker, backups."
            ),
            new(
                "ClockSkew",
                Warning,
                FiveMinutes,
                // The host tells whole seconds, and its answer takes a moment.
                "abs(hapostgres_host_time_seconds{$} - timestamp(hapostgres_host_time_seconds{$})) > 3",
                $"The clock of {Host} differs from that of Prometheus by {{{{ $value | humanizeDuration }}}}",
                "After a failover the times of commits jump, so a restore to a point in time stops elsewhere; logs are out of order.",
                "Look at the time synchronization of this host, and of Prometheus's: `timedatectl`, `chronyc tracking`."
            ),
            new(
                "CertificateEnds",
                Warning,
                Hour,
                "min by (cluster, certificate) (hapostgres_certificate_end_time_seconds{$} - time()) < 30 * 86400",
                "The certificate {{ $labels.certificate }} ends in {{ $value | humanizeDuration }}",
                "After that nobody connects to what has it.",
                "`certs renew` replaces it: docs/certificates.md, \"Renew certificates\"."
            ),
            new(
                "VersionsDiffer",
                Warning,
                Hour,
                $"{Differ("patroni_postgres_server_version")} or {Differ("patroni_version")} "
                    + "or count by (cluster) (count by (cluster, server_version) (etcd_server_version{$})) > 1",
                "Members run different versions of PostgreSQL, Patroni or etcd",
                "An update has not reached all of them.",
                "`plan` shows what is left, and `deploy` goes on with it."
            ),
        ];

    /// <summary>A server that is not asked in time has the version 0.</summary>
    private static string Differ(string version) => $"max by (cluster) ({version}{{$}}) > min by (cluster) ({version}{{$}} > 0)";
}
