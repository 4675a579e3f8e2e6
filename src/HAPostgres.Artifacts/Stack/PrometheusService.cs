using HAPostgres.Artifacts.Compose;
using HAPostgres.Artifacts.Monitoring;

namespace HAPostgres.Artifacts.Stack;

/// <summary>
/// Prometheus and Alertmanager, on one host. They publish nothing: the proxies, which have TLS and a login, show them beside their own
/// status page.
/// </summary>
internal static class PrometheusService
{
    public static ComposeService Of(ClusterTopology topology, PrometheusTopology prometheus, IEnumerable<ConfigFile> configs)
    {
        var networks = ServiceParts.Named(topology, ServiceNames.Prometheus, topology.Networks.Backend);
        networks.Add(ServiceNames.PrometheusNetwork, new());
        return new()
        {
            Image = prometheus.Image,
            Environment = new()
            {
                ["HAPG_USER"] = topology.HAProxy.StatsUser,
                ["HAPG_URL"] = PrometheusFiles.StatusPage(topology, prometheus),
                ["HAPG_RETENTION"] = FormattableString.Invariant($"{prometheus.Retention.Seconds}s"),
                ["HAPG_MAX_SIZE"] = FormattableString.Invariant($"{prometheus.MaxSize.Bytes}B"),
            },
            Networks = networks,
            Configs = [.. configs.Select(ServiceParts.Mount)],
            Secrets = ServiceParts.Secrets(topology, ServiceRole.Prometheus),
            // Files with the login are in /tmp.
            Volumes = [ComposeMount.Bind(prometheus.Directory, "/var/lib/prometheus"), ServiceParts.Scratch("/tmp"), UsageRecords.Mount],
            CapDrop = ServiceParts.AllCapabilities,
            ReadOnly = true,
            StopGracePeriod = ServiceParts.StopGracePeriod,
            Healthcheck = ServiceParts.RareHealthcheck(start: Duration.FromSeconds(60)),
            Logging = ServiceParts.Logging(topology),
            Deploy = ServiceParts.Pinned(
                $"{topology.LabelPrefix}prometheus",
                prometheus.Host,
                prometheus.Resources,
                ServiceParts.ProxyPids
            ),
        };
    }
}
