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
        ];

    public static string Number(double value) => value.ToString(CultureInfo.InvariantCulture);
}
