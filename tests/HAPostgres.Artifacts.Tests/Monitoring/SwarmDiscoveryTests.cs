using System.Text.RegularExpressions;
using HAPostgres.Runtime.Hosts;
using YamlDotNet.RepresentationModel;

namespace HAPostgres.Artifacts.Tests.Monitoring;

/// <summary>The relabeling of each job, applied to the nodes as setup labels them. MetricsTests ask a real Prometheus and swarm.</summary>
public class SwarmDiscoveryTests
{
    private static readonly string[] s_compared = ["__metrics_path__", "cluster", "component", "host", "instance"];

    [Theory]
    [InlineData(""" "hosts": ["a", "b", "c"], "backup": { "repositories": [{ "host": "c" }] } """)]
    [InlineData(
        """
            "hosts": ["a", "b", "c"], "labelPrefix": "my-orders.",
            "patroni": { "members": ["a", { "host": "b", "name": "second" }], "synchronousModeStrict": true }
            """
    )]
    [InlineData(""" "hosts": ["a", "b", "c"], "haproxy": { "hosts": ["b", "c"] }, "pgbouncer": { "hosts": ["b", "c"] } """)]
    public void It_finds_the_targets_that_the_other_file_names(string manifest)
    {
        ClusterTopology topology = Example.Compile($$"""{ "name": "orders", "monitoring": { "enabled": true }, {{manifest}} }""");
        IEnumerable<string> named = ((YamlSequenceNode)Jobs("prometheus.yml", topology)[0]["static_configs"]).Select(static t =>
            string.Join(' ', s_compared.Select(l => t["labels"].Scalar(l)))
        );
        // Their host names are not those of the manifest, and one node is none of the cluster's.
        Dictionary<string, string>[] nodes =
        [
            .. topology
                .Hosts.Select(static h => h.Name)
                .Append("other")
                .Select(host =>
                    NodeLabels
                        .Of(topology, host)
                        .Select(static l => ($"__meta_dockerswarm_node_label_{Regex.Replace(l.Key, @"\W", "_")}", l.Value))
                        .Append(("__meta_dockerswarm_node_hostname", $"machine-{host}"))
                        .ToDictionary()
                ),
        ];

        IEnumerable<string?> found = Jobs("prometheus.swarm.yml", topology)
            .SelectMany(job => nodes.Select(node => Relabel(job, new(node))));

        Assert.Equal(named.Order(), found.OfType<string>().Order());
    }

    private static YamlSequenceNode Jobs(string file, ClusterTopology topology) =>
        (YamlSequenceNode)Example.Yaml($"monitoring/{file}", topology)["scrape_configs"];

    /// <returns>Null where the job drops the node.</returns>
    private static string? Relabel(YamlNode job, Dictionary<string, string> labels)
    {
        foreach (YamlNode step in (YamlSequenceNode)job["relabel_configs"])
        {
            Match match = Regex.Match(labels.GetValueOrDefault(step.Scalars("source_labels")[0], ""), $"^(?:{step.Scalar("regex")})$");
            if (step.Scalar("action") == "keep" && !match.Success)
                return null;
            if (match.Success && step.Scalar("target_label") is { } target)
                labels[target] = match.Result(step.Scalar("replacement")!);
        }
        return string.Join(' ', s_compared.Select(l => labels[l]));
    }
}
