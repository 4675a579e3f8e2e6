using System.Globalization;
using HAPostgres.Artifacts.Shared;
using HAPostgres.Compose.Yaml;

namespace HAPostgres.Artifacts.Monitoring;

/// <summary>What Prometheus and Alertmanager read.</summary>
internal static class PrometheusFiles
{
    /// <summary>The path of an example for Alertmanager.</summary>
    public const string Alertmanager = "monitoring/alertmanager.example.yml";

    /// <summary>
    /// Where proxies show Prometheus and Alertmanager of the stack, for links in alerts: on their host, where it has a proxy.
    /// </summary>
    public static string StatusPage(ClusterTopology topology, PrometheusTopology prometheus) =>
        FormattableString.Invariant($"https://{Near(topology, prometheus.Host)}:{topology.HAProxy.StatsPort}");

    public static IReadOnlyList<Artifact> Render(ClusterTopology topology) =>
        [
            Artifact.From("monitoring/prometheus.yml", YamlText.Of(Configuration(topology))),
            Artifact.From("monitoring/rules.yml", YamlText.Of(Rules(topology))),
        ];

    private static YamlMap Configuration(ClusterTopology topology)
    {
        YamlMap configuration = new()
        {
            ["global"] = new YamlMap { ["scrape_interval"] = "15s", ["evaluation_interval"] = "15s" },
            ["rule_files"] = new[] { "rules.yml" },
        };
        if (topology.Monitoring?.Prometheus is not null)
        {
            YamlMap beside = new() { ["targets"] = new[] { $"localhost:{PrometheusTopology.AlertmanagerPort}" } };
            YamlMap alertmanager = LoggedIn(topology);
            alertmanager["path_prefix"] = "/alertmanager";
            alertmanager["static_configs"] = new List<object> { beside };
            configuration["alerting"] = new YamlMap { ["alertmanagers"] = new List<object> { alertmanager } };
        }
        YamlMap cluster = LoggedIn(topology);
        cluster.Insert(0, "job_name", topology.Name);
        cluster["static_configs"] = Targets(topology).Select(t => Target(topology, t)).ToList();
        configuration["scrape_configs"] = new List<object> { cluster };
        return configuration;
    }

    private static YamlMap LoggedIn(ClusterTopology topology) =>
        new()
        {
            ["scheme"] = "https",
            // Beside this file. No password is in it.
            ["basic_auth"] = new YamlMap { ["username"] = topology.HAProxy.StatsUser, ["password_file"] = "password" },
            ["tls_config"] = new YamlMap { ["ca_file"] = "ca.crt" },
        };

    private static YamlMap Target(ClusterTopology topology, MetricsTarget target) =>
        new()
        {
            ["targets"] = new[] { $"{target.Host}:{topology.HAProxy.StatsPort}" },
            ["labels"] = new YamlMap
            {
                ["__metrics_path__"] = target.Path,
                ["cluster"] = topology.Name,
                ["component"] = target.Component,
                ["host"] = target.Host,
                ["instance"] = target.Instance,
            },
        };

    // A member is asked by the proxy of its own host; one whose host has none, by the first.
    private static string Near(ClusterTopology topology, string host) =>
        topology.HAProxy.Hosts.Contains(host) ? host : topology.HAProxy.Hosts[0];

    private static IEnumerable<MetricsTarget> Targets(ClusterTopology topology)
    {
        foreach (string host in topology.HAProxy.Hosts)
        {
            yield return new(host, "haproxy", $"haproxy-{host}", "/metrics");
            yield return new(host, "host", $"host-{host}", "/metrics/host");
        }
        foreach (string host in topology.PgBouncer.Hosts)
            yield return new(host, "pgbouncer", $"pgbouncer-{host}", "/metrics/pgbouncer");
        foreach (PatroniMember member in topology.Patroni.Members)
        {
            yield return new(Near(topology, member.Host), "patroni", member.Name, $"/metrics/patroni/{member.Name}");
            yield return new(Near(topology, member.Host), "postgresql", member.Name, $"/metrics/postgresql/{member.Name}");
        }
        foreach (EtcdMember member in topology.Etcd.Members)
            yield return new(Near(topology, member.Host), "etcd", member.Name, $"/metrics/etcd/{member.Name}");
        // The service of one that is away from the swarm runs on any host.
        foreach (BackupRepository repository in topology.Backup?.Repositories ?? [])
            yield return new(
                Near(topology, repository.Host ?? topology.HAProxy.Hosts[0]),
                "backup",
                repository.Name,
                $"/metrics/backup/{repository.Name}"
            );
    }

    private static YamlMap Rules(ClusterTopology topology) =>
        new()
        {
            ["groups"] = new List<object>
            {
                new YamlMap { ["name"] = topology.Name, ["rules"] = Alerts.Of(topology).Select(a => Rule(topology, a)).ToList() },
            },
        };

    private static YamlMap Rule(ClusterTopology topology, Alert alert)
    {
        YamlMap annotations = new() { ["summary"] = alert.Summary, ["description"] = $"{alert.Meaning} {alert.Remedy}" };
        if (topology.Monitoring?.AlertPage is { } page)
            annotations["runbook_url"] = page + AlertPage.AnchorOf(alert);
        return new()
        {
            ["alert"] = alert.Name,
            ["expr"] = alert.Expression.Replace("$", $"cluster=\"{topology.Name}\"", StringComparison.Ordinal),
            ["for"] = $"{alert.After.Seconds.ToString(CultureInfo.InvariantCulture)}s",
            ["labels"] = new YamlMap { ["cluster"] = topology.Name, ["severity"] = alert.Severity.ToString().ToLowerInvariant() },
            ["annotations"] = annotations,
        };
    }

    /// <param name="Host">Whose proxy is asked.</param>
    private sealed record MetricsTarget(string Host, string Component, string Instance, string Path);
}
