namespace HAPostgres.Runtime.Swarm;

internal enum ServiceKind
{
    Etcd,
    Patroni,
    Proxy,
    Pooler,

    /// <summary>A backup repository.</summary>
    Backup,

    /// <summary>What Prometheus asks for metrics.</summary>
    Metrics,

    /// <summary>Prometheus and Alertmanager.</summary>
    Prometheus,

    Grafana,

    /// <summary>The status page's server or its collector.</summary>
    Status,

    /// <summary>Not of the manifest: somebody else's, or a member that left.</summary>
    Other,
}

internal static class ServiceKinds
{
    /// <param name="service">Its name in the swarm.</param>
    public static ServiceKind Of(ClusterTopology topology, string service) =>
        KeyOf(topology, service) switch
        {
            ServiceNames.HAProxy => ServiceKind.Proxy,
            ServiceNames.PgBouncer => ServiceKind.Pooler,
            ServiceNames.Metrics when topology.Monitoring is not null => ServiceKind.Metrics,
            ServiceNames.Prometheus when topology.Monitoring?.Prometheus is not null => ServiceKind.Prometheus,
            ServiceNames.Grafana when topology.Monitoring?.Prometheus?.Grafana is not null => ServiceKind.Grafana,
            ServiceNames.Status when topology.Monitoring?.StatusPage is not null => ServiceKind.Status,
            ServiceNames.StatusCollector when topology.Monitoring?.StatusCollector is not null => ServiceKind.Status,
            string key when topology.Patroni.Members.Any(m => m.Name == key) => ServiceKind.Patroni,
            string key when topology.Etcd.Members.Any(m => m.Name == key) => ServiceKind.Etcd,
            string key when topology.Backup?.Repositories.Any(r => r.Name == key) == true => ServiceKind.Backup,
            string key when topology.StandbyOf?.Repository?.Source.Name == key => ServiceKind.Backup,
            _ => ServiceKind.Other,
        };

    /// <summary>A service's name inside the stack, which is a member's name in Patroni or etcd.</summary>
    public static string KeyOf(ClusterTopology topology, string service) =>
        service.StartsWith(topology.Name + "_", StringComparison.Ordinal) ? service[(topology.Name.Length + 1)..] : service;
}
