using HAPostgres.Artifacts.Compose;

namespace HAPostgres.Artifacts.Stack;

/// <summary>
/// Reads the swarm for the status page and writes the result to files. It holds the Docker socket, so it accepts no connections and shares
/// no network with another service.
/// </summary>
internal static class StatusCollectorService
{
    /// <summary>Of hapg.</summary>
    public const string Command = "status-collector";

    /// <summary>The directory belongs to root, so other services cannot create or replace files in it.</summary>
    public const string Directory = "/run/hapg-status";

    /// <summary>The metrics of the deployment, which the metrics service passes on.</summary>
    public const string Metrics = $"{Directory}/deployment.prom";

    /// <summary>The collector rewrites this file every few seconds, for the health check.</summary>
    public const string Heartbeat = "/tmp/heartbeat";

    public const string Topology = "/etc/hapostgres/topology.json";

    public const string Engine = "/run/docker.sock";

    public static ComposeMount Files { get; } = ComposeMount.Volume(ServiceNames.StatusVolume, Directory);

    public static ComposeService Of(ClusterTopology topology, ServiceTopology collector, ConfigFiles configs) =>
        new()
        {
            Image = collector.Image,
            // The engine's socket is root's, and its group differs from host to host. The group is that of the page's server.
            User = "0:999",
            Command = [Command],
            Environment = new()
            {
                ["DOCKER_HOST"] = $"unix://{Engine}",
                ["HAPOSTGRES_SECRETS"] = "/tmp/secrets",
                ["HAPOSTGRES_MONITOR_PASSWORD_FILE"] = "/run/secrets/monitor_password",
                ["HAPROXY_STATS_PASSWORD_FILE"] = "/run/secrets/haproxy_stats_password",
                ["TLS_CA_CRT_FILE"] = "/run/secrets/ca.crt",
            },
            Networks = new() { [ServiceNames.StatusNetwork] = new() },
            Configs = [ServiceParts.Mount(configs.Topology with { Target = Topology })],
            // Without capabilities root reads its own files alone.
            Secrets = [.. ServiceParts.Secrets(topology, ServiceRole.StatusCollector).Select(static s => s with { Uid = "0" })],
            Volumes = [ComposeMount.Bind(Engine, Engine), Files, ServiceParts.Scratch("/tmp"), UsageRecords.Mount],
            CapDrop = ServiceParts.AllCapabilities,
            ReadOnly = true,
            StopGracePeriod = ServiceParts.StopGracePeriod,
            Healthcheck = ServiceParts.RareHealthcheck(start: Duration.FromSeconds(60)) with
            {
                Test = ["CMD", "bash", "-c", $"record-usage {ServiceNames.StatusCollector}; find {Heartbeat} -mmin -1 | grep --quiet ."],
            },
            Logging = ServiceParts.Logging(topology),
            Deploy = OnManagersWithProxy(topology, collector),
        };

    public static ComposeDeploy OnManagersWithProxy(ClusterTopology topology, ServiceTopology service)
    {
        ComposeDeploy deploy = ServiceParts.OnEvery($"{topology.LabelPrefix}haproxy", service.Resources, ServiceParts.ProxyPids);
        deploy.Placement.Constraints.Add("node.role == manager");
        return deploy;
    }
}
