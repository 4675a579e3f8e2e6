using System.Globalization;
using HAPostgres.Artifacts.Compose;
using HAPostgres.Estimates;

namespace HAPostgres.Artifacts.Stack;

/// <summary>The stack: every service, network, volume, config and secret, as <c>docker stack deploy</c> takes it.</summary>
internal static class StackFile
{
    public const string Path = "docker-compose.infra.yml";

    private static readonly ComposeVolume s_local = new() { Driver = "local" };

    public static Artifact Render(ClusterTopology topology, ConfigFiles configs) =>
        Artifact.From(Path, YamlText.Of(Build(topology, configs), ComposeValues.Write));

    public static ComposeFile Build(ClusterTopology topology, ConfigFiles configs) =>
        new()
        {
            Origin = new() { Topology = TopologyDigest.Of(topology), Version = ProductVersion.Full },
            Services = Scaled(
                TimeScale.Of(topology),
                [
                    .. topology.Etcd.Members.Select(m => (m.Name, EtcdService.Of(topology, m))),
                    .. topology.Patroni.Members.Select(m => (m.Name, PatroniService.Of(topology, m, configs))),
                    (ServiceNames.PgBouncer, PgBouncerService.Of(topology, configs)),
                    (ServiceNames.HAProxy, HAProxyService.Of(topology, configs)),
                    .. Monitoring(topology, configs),
                    .. topology.Backup is { } backup
                        ? backup.Repositories.Select(r => (r.Name, BackupService.Of(topology, backup, r, configs)))
                        : [],
                    .. topology.StandbyOf?.Repository is { } upstream
                        ? [(upstream.Source.Name, UpstreamService.Of(topology, upstream, configs.Upstream!))]
                        : Array.Empty<(string, ComposeService)>(),
                ]
            ),
            Networks = Ordered([
                (topology.Networks.Application, new ComposeNetwork { Name = topology.Networks.Application, External = true }),
                (topology.Networks.Internal, Inside(topology, topology.Networks.InternalSubnet, topology.Networks.InternalAttachable)),
                (topology.Networks.Backend, Inside(topology, topology.Networks.BackendSubnet, topology.Networks.BackendAttachable)),
                .. topology.HasRemoteRepository
                    ? [(ServiceNames.RepositoryNetwork, WithWayOut(topology, topology.Networks.RepositoryEgressSubnet))]
                    : Array.Empty<(string, ComposeNetwork)>(),
                .. topology.Etcd.HostPort is not null
                    ? [(ServiceNames.EtcdHostsNetwork, WithWayOut(topology, topology.Networks.EtcdHostsSubnet))]
                    : Array.Empty<(string, ComposeNetwork)>(),
                .. topology.Monitoring?.Prometheus is not null
                    ? [(ServiceNames.PrometheusNetwork, WithWayOut(topology, topology.Networks.PrometheusEgressSubnet))]
                    : Array.Empty<(string, ComposeNetwork)>(),
                .. topology.Monitoring?.StatusCollector is not null
                    ? [(ServiceNames.StatusNetwork, WithWayOut(topology, topology.Networks.StatusEgressSubnet))]
                    : Array.Empty<(string, ComposeNetwork)>(),
            ]),
            Volumes = Ordered([
                .. topology.Etcd.Members.Select(static m => (m.Volume, s_local)),
                .. topology.IsDevelopment
                    ? topology.Patroni.Members.Select(static m => (ServiceNames.DevelopmentVolume(m.Name), s_local))
                    : [],
                (ServiceNames.ProxySocketVolume, s_local),
                (UsageRecords.Volume, s_local),
                .. topology.Monitoring?.StatusCollector is not null
                    ? [(ServiceNames.StatusVolume, s_local)]
                    : Array.Empty<(string, ComposeVolume)>(),
                .. (topology.Backup?.Repositories ?? []).Select(static r => r.Volume).OfType<string>().Select(v => (v, s_local)),
            ]),
            Configs = Ordered(
                configs.All.Select(c =>
                    (c.Key, new ComposeConfig { Name = c.SwarmName(topology.Name), File = $"./{c.Artifact.RelativePath}" })
                )
            ),
            Secrets = Ordered(topology.Secrets.Select(static s => (s.Key, new ComposeSecret { Name = s.Name, External = true }))),
        };

    private static OrderedDictionary<string, ComposeService> Scaled(int scale, IEnumerable<(string Key, ComposeService Value)> services) =>
        Ordered(services.Select(s => (s.Key, scale == 1 ? s.Value : ServiceParts.ForSlowHosts(s.Value, scale))));

    private static IEnumerable<(string, ComposeService)> Monitoring(ClusterTopology topology, ConfigFiles configs)
    {
        if (topology.Monitoring is not { } monitoring)
            yield break;
        yield return (ServiceNames.Metrics, MetricsService.Of(topology, monitoring, configs.Metrics));
        if (monitoring.Prometheus is { } prometheus)
            yield return (ServiceNames.Prometheus, PrometheusService.Of(topology, prometheus, configs.Prometheus));
        if (monitoring.Prometheus?.Grafana is { } grafana)
            yield return (ServiceNames.Grafana, GrafanaService.Of(topology, monitoring.Prometheus.Host, grafana, configs.Grafana));
        if (monitoring.StatusPage is { } page)
            yield return (ServiceNames.Status, StatusService.Of(topology, page));
        if (monitoring.StatusCollector is { } collector)
            yield return (ServiceNames.StatusCollector, StatusCollectorService.Of(topology, collector, configs));
    }

    private static ComposeNetwork Inside(ClusterTopology topology, string? subnet, bool attachable) =>
        new()
        {
            Driver = "overlay",
            DriverOpts = Options(topology.Networks) is { Count: > 0 } options ? options : null,
            Ipam = subnet is null ? null : new() { Config = [new() { Subnet = subnet }] },
            Internal = true,
            Attachable = attachable,
        };

    private static ComposeNetwork WithWayOut(ClusterTopology topology, string? subnet) =>
        Inside(topology, subnet, attachable: false) with
        {
            Internal = false,
        };

    private static OrderedDictionary<string, string> Options(NetworkTopology networks)
    {
        OrderedDictionary<string, string> options = [];
        if (networks.Encrypted)
            options.Add(ComposeNetwork.EncryptedOption, "");
        if (networks.Mtu is int mtu)
            options.Add(ComposeNetwork.MtuOption, mtu.ToString(CultureInfo.InvariantCulture));
        return options;
    }

    private static OrderedDictionary<string, T> Ordered<T>(IEnumerable<(string Key, T Value)> entries) =>
        new(entries.Select(static e => KeyValuePair.Create(e.Key, e.Value)));
}
