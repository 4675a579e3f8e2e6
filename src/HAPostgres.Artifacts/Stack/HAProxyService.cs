using System.Net;
using HAPostgres.Artifacts.Compose;
using HAPostgres.Resolving;

namespace HAPostgres.Artifacts.Stack;

/// <summary>The proxy on every host that has one.</summary>
internal static class HAProxyService
{
    private const string HostsFile = "/run/host/hosts";

    public static ComposeService Of(ClusterTopology topology, ConfigFiles configs)
    {
        HAProxyTopology proxy = topology.HAProxy;
        string[] upstream = [.. UpstreamAddresses(topology)];
        string[] variables = topology.Monitoring?.Prometheus is null ? upstream : [PrometheusLogin(proxy), .. upstream];
        return new()
        {
            Image = proxy.Image,
            // The entrypoint does not set these variables of haproxy.cfg, because a custom image may be based on an earlier release.
            Command = variables.Length == 0 ? null : ["bash", "-c", $"{string.Join(' ', variables)} exec /usr/local/bin/entrypoint"],
            Networks = new()
            {
                [topology.Networks.Application] = new() { Aliases = [$"{ServiceNames.HAProxy}.{topology.Domain}"] },
                [topology.Networks.Backend] = topology.StandbyOf is { Hosts.Count: > 0 } other
                    ? new() { Aliases = [other.Upstream] }
                    : new(),
            },
            Ports =
            [
                .. proxy.Unpublished
                    ? Array.Empty<ComposePort>()
                    :
                    [
                        ServiceParts.Port(ContainerPorts.Primary, proxy.PrimaryPort),
                        ServiceParts.Port(ContainerPorts.Replicas, proxy.ReplicasPort),
                    ],
                .. topology.IsDevelopment ? [] : new[] { ServiceParts.Port(ContainerPorts.Stats, proxy.StatsPort) },
            ],
            Configs = [.. new[] { configs.HAProxy, configs.ReadPoolCancel }.OfType<ConfigFile>().Select(ServiceParts.Mount)],
            Secrets = ServiceParts.Secrets(topology, ServiceRole.HAProxy),
            Volumes =
            [
                ComposeMount.Volume(ServiceNames.ProxySocketVolume, ProxySocket.Directory),
                ServiceParts.Scratch("/tmp"),
                .. upstream.Length == 0 ? [] : new[] { ComposeMount.Bind("/etc/hosts", HostsFile) with { ReadOnly = true } },
                UsageRecords.Mount,
            ],
            CapDrop = ServiceParts.AllCapabilities,
            ReadOnly = true,
            Sysctls = ServiceParts.DeadPeerTimeout,
            // Two descriptors for a connection.
            Ulimits = ServiceParts.OpenFiles((2 * proxy.MaxConnections) + 1024),
            // Takes no new connection and lets open ones end by themselves, until hard-stop-after of haproxy.cfg.
            StopSignal = "SIGUSR1",
            StopGracePeriod = ServiceParts.StopGracePeriod,
            Healthcheck = ServiceParts.Healthcheck(patience: Duration.FromSeconds(30), start: Duration.FromSeconds(30)),
            Logging = ServiceParts.Logging(topology),
            Deploy = ServiceParts.OnEvery($"{topology.LabelPrefix}haproxy", proxy.Resources, ServiceParts.ProxyPids),
        };
    }

    private static string PrometheusLogin(HAProxyTopology proxy) =>
        $"PROMETHEUS_LOGIN=$(printf %s \"{proxy.StatsUser}:$(</run/secrets/{SecretFiles.PrometheusPassword})\" | base64 --wrap=0)";

    /// <summary>
    /// Looks up the primary cluster's host names in the host's /etc/hosts, which Docker's DNS ignores. A name without a usable IPv4 entry
    /// is left to DNS.
    /// </summary>
    private static IEnumerable<string> UpstreamAddresses(ClusterTopology topology)
    {
        const string Lookup =
            "{ sub(/#.*/, \"\") } $1 !~ /^127[.]|:/ { for (i = 2; i <= NF; i++) if (tolower($i) == tolower(host)) { host = $1; exit } } "
            + "END { print host }";
        return (topology.StandbyOf?.Hosts ?? [])
            .Index()
            .Where(static h => !IPAddress.TryParse(h.Item, out _))
            .Select(static h => $"UPSTREAM_{h.Index}=$(awk -v host={h.Item} '{Lookup}' {HostsFile} || echo {h.Item})");
    }
}
