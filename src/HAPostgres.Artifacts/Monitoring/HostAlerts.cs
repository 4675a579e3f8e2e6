using static HAPostgres.Artifacts.Monitoring.Alerts;
using static HAPostgres.Artifacts.Monitoring.Severity;

namespace HAPostgres.Artifacts.Monitoring;

/// <summary>Disks, clocks, expiration dates and versions.</summary>
internal static class HostAlerts
{
    private const string Disk = $"The {{{{ $labels.disk }}}} disk of {Instance}";

    public static IEnumerable<Alert> Of() =>
        [
            new(
                "DiskNearlyFull",
                Critical,
                FiveMinutes,
                "hapostgres_disk_free_bytes{$} / hapostgres_disk_size_bytes{$} < 0.1",
                $"{Disk} has {{{{ $value | humanizePercentage }}}} free space",
                "A full disk stops PostgreSQL and etcd, and prevents a repository from accepting WAL.",
                "Free disk space or enlarge the disk. See \"Disks\" in docs/troubleshooting.md."
            ),
            new(
                "DiskFillsUp",
                Warning,
                Hour,
                "predict_linear(hapostgres_disk_free_bytes{$}[6h], 4 * 86400) < 0",
                $"{Disk} will be full within four days at the growth rate of the last six hours",
                "A full disk stops PostgreSQL and etcd, and prevents a repository from accepting WAL.",
                "Check the growth of tables, backups, Docker images and logs, and of WAL retained by replication slots or failed "
                    + "archiving."
            ),
            new(
                "ClockSkew",
                Warning,
                FiveMinutes,
                // The host tells whole seconds, and its answer takes a moment.
                "abs(hapostgres_host_time_seconds{$} - timestamp(hapostgres_host_time_seconds{$})) > 3",
                $"The clock on {Host} differs from the Prometheus clock by {{{{ $value | humanizeDuration }}}}",
                "Commit timestamps jump after a failover, so point-in-time recovery can stop at the wrong transaction. Logs appear out "
                    + "of order.",
                "Check time synchronization on this host and on the Prometheus host with `timedatectl` or `chronyc tracking`."
            ),
            new(
                "CertificateEnds",
                Warning,
                Hour,
                "min by (cluster, certificate) (hapostgres_certificate_end_time_seconds{$} - time()) < 30 * 86400",
                "Certificate {{ $labels.certificate }} expires in {{ $value | humanizeDuration }}",
                "TLS connections that verify this certificate fail after it expires.",
                "Run `hapg certs renew`. See \"Renew certificates\" in docs/certificates.md."
            ),
            new(
                "PasswordExpires",
                Warning,
                Hour,
                "min by (cluster, role) (hapostgres_password_expiration_time_seconds{$} - time()) < 30 * 86400",
                "The password of role {{ $labels.role }} has expired or expires within 30 days",
                "The role cannot log in with its password after its validUntil date.",
                "Change or remove validUntil, or remove the role from the manifest. Then run `hapg deploy`."
            ),
            new(
                "VersionsDiffer",
                Warning,
                Hour,
                $"{Differ("patroni_postgres_server_version")} or {Differ("patroni_version")} "
                    + "or count by (cluster) (count by (cluster, server_version) (etcd_server_version{$})) > 1",
                "Members run different versions of PostgreSQL, Patroni or etcd",
                "An update has not been applied to all members.",
                "Run `hapg plan` to see the remaining steps, and `hapg deploy` to complete them."
            ),
        ];

    /// <summary>A server that is not asked in time has the version 0.</summary>
    private static string Differ(string version) => $"max by (cluster) ({version}{{$}}) > min by (cluster) ({version}{{$}} > 0)";
}
