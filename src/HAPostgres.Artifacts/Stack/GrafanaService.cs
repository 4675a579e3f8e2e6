using HAPostgres.Artifacts.Compose;

namespace HAPostgres.Artifacts.Stack;

/// <summary>
/// Grafana beside Prometheus, in an image that the manifest names. It keeps nothing and publishes nothing: all it shows is provisioned, and
/// the proxies show it beside their own status page.
/// </summary>
internal static class GrafanaService
{
    /// <summary>Inside the backend network.</summary>
    public const int Port = 3000;

    public static ComposeService Of(ClusterTopology topology, string host, ServiceTopology grafana, IEnumerable<ConfigFile> configs) =>
        new()
        {
            Image = grafana.Image,
            // The owner of the secrets. Grafana's images take any user.
            User = "999:999",
            Networks = ServiceParts.Named(topology, ServiceNames.Grafana, topology.Networks.Backend),
            Configs = [.. configs.Select(ServiceParts.Mount)],
            Secrets = ServiceParts.Secrets(topology, ServiceRole.Grafana),
            Volumes = [ComposeMount.Memory("/var/lib/grafana", 128L << 20), ServiceParts.Scratch("/tmp")],
            CapDrop = ServiceParts.AllCapabilities,
            ReadOnly = true,
            StopGracePeriod = ServiceParts.StopGracePeriod,
            Healthcheck = ServiceParts.RareHealthcheck(start: Duration.FromSeconds(120)) with
            {
                Test =
                [
                    "CMD",
                    "curl",
                    "--fail",
                    "--silent",
                    // A restart cannot repair an expired certificate.
                    "--insecure",
                    FormattableString.Invariant($"https://localhost:{Port}/api/health"),
                ],
            },
            Logging = ServiceParts.Logging(topology),
            Deploy = ServiceParts.Pinned($"{topology.LabelPrefix}prometheus", host, grafana.Resources, ServiceParts.ProxyPids),
        };
}
