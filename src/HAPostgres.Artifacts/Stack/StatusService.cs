using HAPostgres.Compose;

namespace HAPostgres.Artifacts.Stack;

/// <summary>
/// The program itself, on each manager that has a proxy. It listens on no network: the proxy of its host, which has TLS and a login, asks
/// it through a unix socket.
/// </summary>
internal static class StatusService
{
    /// <summary>Of hapg.</summary>
    public const string Command = "status-service";

    public const string Socket = $"{ProxySocket.Directory}/status.sock";

    /// <summary>What it writes for Prometheus, and the service of metrics passes on.</summary>
    public const string Metrics = $"{ProxySocket.Directory}/deployment.prom";

    public const string Topology = "/etc/hapostgres/topology.json";

    public const string Engine = "/run/docker.sock";

    /// <summary>Of the container's loopback interface.</summary>
    public const int Port = 7080;

    public static ComposeService Of(ClusterTopology topology, ServiceTopology page, ConfigFiles configs)
    {
        ComposeDeploy deploy = ServiceParts.OnEvery($"{topology.LabelPrefix}haproxy", page.Resources, ServiceParts.ProxyPids);
        deploy.Placement.Constraints.Add("node.role == manager");
        return new()
        {
            Image = page.Image,
            // The engine's socket is root's, and its group differs from host to host. The group is that of the proxy.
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
            // For its way out, to the proxies of all hosts.
            Networks = new() { [topology.Networks.Application] = new() },
            Configs = [ServiceParts.Mount(configs.Topology with { Target = Topology })],
            // Without capabilities root reads its own files alone.
            Secrets = [.. ServiceParts.Secrets(topology, ServiceRole.Status).Select(static s => s with { Uid = "0" })],
            Volumes =
            [
                ComposeMount.Bind(Engine, Engine),
                ComposeMount.Volume(ServiceNames.ProxySocketVolume, ProxySocket.Directory),
                ServiceParts.Scratch("/tmp"),
            ],
            CapDrop = ServiceParts.AllCapabilities,
            ReadOnly = true,
            StopGracePeriod = ServiceParts.StopGracePeriod,
            Healthcheck = ServiceParts.RareHealthcheck(start: Duration.FromSeconds(60)) with
            {
                Test = ["CMD", "bash", "-c", FormattableString.Invariant($": </dev/tcp/127.0.0.1/{Port}")],
            },
            Logging = ServiceParts.Logging(topology),
            Deploy = deploy,
        };
    }
}
