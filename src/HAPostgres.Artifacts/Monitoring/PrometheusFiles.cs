using System.Globalization;
using HAPostgres.Artifacts.Shared;
using HAPostgres.Resolving;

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
        FormattableString.Invariant($"https://{MetricsTarget.Near(topology, prometheus.Host)}:{topology.HAProxy.StatsPort}");

    public static IReadOnlyList<Artifact> Render(ClusterTopology topology) =>
        [
            Artifact.From("monitoring/prometheus.yml", YamlText.Of(Configuration(topology, [Named(topology)]))),
            Artifact.From("monitoring/rules.yml", YamlText.Of(Rules(topology))),
        ];

    /// <summary>For a Prometheus of the user's own, which may ask a manager.</summary>
    public static Artifact Discovering(ClusterTopology topology) =>
        Artifact.From("monitoring/prometheus.swarm.yml", YamlText.Of(Configuration(topology, SwarmDiscovery.Jobs(topology))));

    private static YamlMap Configuration(ClusterTopology topology, IEnumerable<YamlMap> jobs)
    {
        YamlMap configuration = new()
        {
            ["global"] = new YamlMap { ["scrape_interval"] = "15s", ["evaluation_interval"] = "15s" },
            ["rule_files"] = new[] { "rules.yml" },
        };
        if (topology.Monitoring?.Prometheus is not null)
        {
            // The container adds the rule for the heartbeat there.
            configuration["rule_files"] = new[] { "rules.yml", "rules.d/*.yml" };
            YamlMap beside = new() { ["targets"] = new[] { $"localhost:{PrometheusTopology.AlertmanagerPort}" } };
            YamlMap alertmanager = LoggedIn(topology, $"/run/secrets/{SecretFiles.PrometheusPassword}");
            alertmanager["path_prefix"] = "/alertmanager";
            alertmanager["static_configs"] = new List<object> { beside };
            configuration["alerting"] = new YamlMap { ["alertmanagers"] = new List<object> { alertmanager } };
        }
        configuration["scrape_configs"] = jobs.ToList();
        return configuration;
    }

    public static YamlMap Job(ClusterTopology topology, string name)
    {
        // The file is in the directory of the configuration.
        YamlMap job = LoggedIn(topology, "password");
        job.Insert(0, "job_name", name);
        return job;
    }

    private static YamlMap Named(ClusterTopology topology)
    {
        YamlMap job = Job(topology, topology.Name);
        job["static_configs"] = MetricsTarget.All(topology).Select(t => Target(topology, t)).ToList();
        return job;
    }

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

    private static YamlMap LoggedIn(ClusterTopology topology, string passwordFile) =>
        new()
        {
            ["scheme"] = "https",
            ["basic_auth"] = new YamlMap { ["username"] = topology.HAProxy.StatsUser, ["password_file"] = passwordFile },
            ["tls_config"] = new YamlMap { ["ca_file"] = "ca.crt" },
        };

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
            annotations["runbook_url"] = GoTemplate.Literal(page) + AlertPage.AnchorOf(alert);
        return new()
        {
            ["alert"] = alert.Name,
            ["expr"] = alert.Expression.Replace("{$", $"{{cluster=\"{topology.Name}\"", StringComparison.Ordinal),
            ["for"] = $"{alert.After.Seconds.ToString(CultureInfo.InvariantCulture)}s",
            ["labels"] = new YamlMap { ["cluster"] = topology.Name, ["severity"] = alert.Severity.ToString().ToLowerInvariant() },
            ["annotations"] = annotations,
        };
    }
}
