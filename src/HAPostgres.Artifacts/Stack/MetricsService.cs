using HAPostgres.Artifacts.Compose;

namespace HAPostgres.Artifacts.Stack;

/// <summary>
/// Beside each proxy, what collects metrics for Prometheus. It publishes nothing: the proxy of its host, which has TLS and a login, asks it
/// through a unix socket.
/// </summary>
internal static class MetricsService
{
    /// <summary>The socket, in the volume that the proxy mounts too.</summary>
    public const string Socket = $"{ProxySocket.Directory}/metrics.sock";

    /// <summary>
    /// A pooler's own name: they are tasks of one service, and share its name. Swarm fills in the node, by its id, since a host's name may
    /// be too long for a part of another one.
    /// </summary>
    public const string PoolerOfThisHost = $"{ServiceNames.PgBouncer}-{{{{.Node.ID}}}}";

    public static ComposeService Of(ClusterTopology topology, MonitoringTopology monitoring, IEnumerable<ConfigFile> configs) =>
        new()
        {
            Image = monitoring.Image,
            Environment = new()
            {
                ["HAPG_POOLER"] = PoolerOfThisHost,
                ["HAPG_MONITOR"] = topology.Postgres.MonitorUser,
                ["HAPG_ETCD"] = string.Join(
                    " ",
                    topology.Etcd.Members.Select(m => $"{m.Name}.{topology.Domain}:{topology.Etcd.ClientPort}")
                ),
                ["HAPG_KEYS"] = $"{topology.Patroni.Namespace}/{topology.Patroni.Scope}",
            },
            Networks = new() { [topology.Networks.Internal] = new(), [topology.Networks.Backend] = new() },
            Configs = [.. configs.Select(ServiceParts.Mount)],
            Secrets = ServiceParts.Secrets(topology, ServiceRole.Metrics),
            // Files with the monitor's password and the client's key are in /tmp.
            Volumes =
            [
                ComposeMount.Volume(ServiceNames.ProxySocketVolume, ProxySocket.Directory),
                .. monitoring.StatusCollector is null ? Array.Empty<ComposeMount>() : [StatusCollectorService.Files],
                UsageRecords.Mount,
                ServiceParts.Scratch("/tmp"),
            ],
            CapDrop = ServiceParts.AllCapabilities,
            ReadOnly = true,
            StopGracePeriod = ServiceParts.StopGracePeriod,
            Healthcheck = ServiceParts.RareHealthcheck(start: Duration.FromSeconds(30)),
            Logging = ServiceParts.Logging(topology),
            Deploy = ServiceParts.OnEvery($"{topology.LabelPrefix}haproxy", monitoring.Resources, ServiceParts.ProxyPids),
        };
}
