using System.Globalization;

namespace HAPostgres.Artifacts.Monitoring;

/// <summary>
/// The alerts of a cluster, with the limits that its manifest states. A metric that is missing never counts as a zero: that an endpoint
/// does not answer is an alert of its own.
/// </summary>
internal static class Alerts
{
    public const string Instance = "{{ $labels.instance }}";
    public const string Host = "{{ $labels.host }}";

    /// <summary>All responding members must report the upgrade, because a member that was down at the finish keeps its files.</summary>
    public const string UpgradeTime =
        "hapostgres_upgrade_time_seconds{$} and on () count(hapostgres_upgrade_time_seconds{$}) == count(patroni_primary{$})";

    /// <summary>Excludes the member that an upgrade keeps stopped, until it has copied the new data.</summary>
    public const string UnlessKept = $" unless on (instance) label_replace({UpgradeTime}, \"instance\", \"$1\", \"kept\", \"(.+)\")";

    /// <summary>Poolers and backups require a promotion. The range covers a failed scrape or a change of the standby leader.</summary>
    public const string UnlessStandby = " unless on (cluster) max_over_time(patroni_standby_leader{$}[5m]) == 1";

    public static readonly Duration Minute = Duration.FromSeconds(60);
    public static readonly Duration FiveMinutes = Duration.FromSeconds(300);
    public static readonly Duration Hour = Duration.FromSeconds(3600);

    public static IReadOnlyList<Alert> Of(ClusterTopology topology) =>
        [
            .. EndpointAlerts.Of(),
            .. PatroniAlerts.Of(topology),
            .. EtcdAlerts.Of(topology.Etcd, topology.Patroni),
            .. ConnectionAlerts.Of(topology),
            .. SessionAlerts.Of(topology.Postgres),
            .. HostAlerts.Of(),
            .. topology.Monitoring?.StatusPage is null ? [] : DeploymentAlerts.Of(),
            .. topology.Backup is { } backup ? BackupAlerts.Of(backup) : [],
            .. topology.ImportFrom is { } import ? ImportAlerts.Of(import) : [],
        ];

    public static string Number(double value) => value.ToString(CultureInfo.InvariantCulture);
}
