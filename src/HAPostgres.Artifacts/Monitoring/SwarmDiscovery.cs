using System.Text.RegularExpressions;
using HAPostgres.Artifacts.Shared;

namespace HAPostgres.Artifacts.Monitoring;

/// <summary>
/// Jobs by which Prometheus finds the cluster's hosts at a manager of the swarm, by their node labels. By nodes and not by tasks: what is
/// down has to stay a target, or no alert would tell of it.
/// </summary>
internal static partial class SwarmDiscovery
{
    /// <summary>The node labels whose value is the host's name in the manifest.</summary>
    private static readonly string[] s_naming = ["prometheus", "backup", "etcd", "patroni"];

    /// <summary>For each component the node label of its hosts, and how its name begins where the manifest gives none.</summary>
    private static readonly (string Component, string Label, string Prefix)[] s_usual =
    [
        ("haproxy", "haproxy", "haproxy"),
        ("host", "haproxy", "host"),
        ("pgbouncer", "pgbouncer", "pgbouncer"),
        ("patroni", "patroni", "patroni"),
        ("postgresql", "patroni", "patroni"),
        ("etcd", "etcd", "etcd"),
    ];

    public static IEnumerable<YamlMap> Jobs(ClusterTopology topology)
    {
        MetricsTarget[] all = [.. MetricsTarget.All(topology)];
        List<MetricsTarget> others = [.. all.Where(static t => s_usual.All(u => u.Component != t.Component))];
        foreach ((string component, string label, string prefix) in s_usual)
        {
            MetricsTarget[] targets = [.. all.Where(t => t.Component == component)];
            // Where all are named by the host whose proxy is asked, one that comes later is found, too.
            if (targets.All(t => t.Instance == $"{prefix}-{t.Host}"))
                yield return Job(topology, component, new("$1", component, $"{prefix}-$1"), Keep(Label(topology, label), ".+"));
            else
                others.AddRange(targets);
        }
        foreach (MetricsTarget target in others)
            yield return Job(topology, $"{target.Component}-{target.Instance}", target, Keep("host", Regex.Escape(target.Host)));
    }

    /// <param name="target">"$1" in it stands for the host.</param>
    private static YamlMap Job(ClusterTopology topology, string name, MetricsTarget target, YamlMap keep)
    {
        YamlMap job = PrometheusFiles.Job(topology, $"{topology.Name}-{name}");
        job["dockerswarm_sd_configs"] = new List<object>
        {
            new YamlMap
            {
                ["host"] = "unix:///var/run/docker.sock",
                ["role"] = "nodes",
                ["port"] = topology.HAProxy.StatsPort,
            },
        };
        job["relabel_configs"] =
            (List<object>)
                [
                    Keep(Label(topology, "haproxy"), "true"),
                    Set("host", "__meta_dockerswarm_node_hostname", "$1"),
                    .. s_naming.Select(l => Set("host", Label(topology, l), "$1")),
                    keep,
                    Set("__metrics_path__", "host", target.Path),
                    Set("cluster", "host", topology.Name),
                    Set("component", "host", target.Component),
                    Set("instance", "host", target.Instance),
                ];
        return job;
    }

    private static YamlMap Keep(string label, string regex) =>
        new()
        {
            ["source_labels"] = new[] { label },
            ["regex"] = regex,
            ["action"] = "keep",
        };

    /// <summary>Where the source is not empty.</summary>
    private static YamlMap Set(string label, string source, string value) =>
        new()
        {
            ["source_labels"] = new[] { source },
            ["regex"] = "(.+)",
            ["target_label"] = label,
            ["replacement"] = value,
        };

    private static string Label(ClusterTopology topology, string name) =>
        $"__meta_dockerswarm_node_label_{NoPartOfLabel().Replace(topology.LabelPrefix + name, "_")}";

    [GeneratedRegex("[^a-zA-Z0-9_]", RegexOptions.None, matchTimeoutMilliseconds: 5000)]
    private static partial Regex NoPartOfLabel();
}
