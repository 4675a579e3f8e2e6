using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using HAPostgres.Artifacts.Monitoring;
using HAPostgres.Artifacts.Writing;
using YamlDotNet.RepresentationModel;

namespace HAPostgres.Images.Tests.Monitoring;

public sealed partial class AlertTests : IDisposable
{
    private static readonly ClusterTopology s_topology = Example.Compile(
        """
        {
          "name": "orders", "monitoring": { "statusPage": true }, "hosts": ["a", "b", "c"],
          "importFrom": { "host": "old.example", "databases": ["app"] },
          "backup": { "repositories": [{ "host": "c" }] },
          "objectives": { "recoveryTime": "60s" },
          "postgres": { "roles": ["app"] }
        }
        """
    );

    private static readonly IReadOnlyList<Alert> s_alerts = Alerts.Of(s_topology);

    private readonly string _folder = Directory.CreateTempSubdirectory("hapostgres-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Every_alert_is_tried() =>
        Assert.Equal(s_alerts.Select(static a => a.Name).Order(), AlertCase.All.Select(static c => c.Alert).Distinct().Order());

    /// <summary>metrics.txt is what the endpoints of a running cluster gave: each metric with its labels.</summary>
    [Fact]
    public void Every_metric_of_an_alert_and_of_a_dashboard_is_there_with_its_labels()
    {
        ILookup<string, string[]> seen = File.ReadLines(
                Path.Combine(Example.Root, "tests/HAPostgres.Images.Container.Tests/Monitoring/metrics.txt")
            )
            .Select(static l => l.Split(' '))
            .ToLookup(static l => l[0], static l => l[1..]);
        string[] ofTargets = ["cluster", "component", "host", "instance"];
        JsonNode[] dashboards = [.. Dashboards.Render(s_topology).Select(static a => JsonNode.Parse(a.Text)!)];
        string[] expressions =
        [
            .. dashboards
                .SelectMany(static d => d["panels"]!.AsArray())
                .SelectMany(static p => p!["targets"]!.AsArray())
                .Select(static t => (string)t!["expr"]!),
        ];

        var asked = s_alerts.Select(static a => a.Expression).Concat(expressions).SelectMany(static e => Selector().Matches(e)).ToArray();

        Assert.Equal(5, dashboards.Select(static d => (string)d["uid"]!).Distinct().Count());
        Assert.All(expressions, static e => Assert.Contains("{cluster=\"$cluster\"", e, StringComparison.Ordinal));
        Assert.All(asked, selector =>
        {
            string metric = selector.Groups[1].Value;
            string[] labels = [.. Label().Matches(selector.Groups[2].Value).Select(static l => l.Groups[1].Value).Except(ofTargets)];
            Assert.True(metric is "up" or "ALERTS" || seen[metric].Any(has => !labels.Except(has).Any()), selector.Value);
        });
    }

    [Fact]
    public void Each_says_what_to_do_on_a_page_that_is_there()
    {
        string page = File.ReadAllText(Path.Combine(Example.Root, "docs/alerts.md"));
        Assert.All(s_alerts, a => Assert.Contains($"\n## {a.Name}\n", page, StringComparison.Ordinal));
        Assert.All(s_alerts, static a => Assert.All([a.Summary, a.Meaning, a.Remedy], Assert.NotEmpty));
    }

    [Theory]
    [InlineData("", null)]
    [InlineData(""", "alertPage": "https://wiki.example/alerts.md" """, "https://wiki.example/alerts.md#proxynotseen")]
    public void An_alert_has_a_link_once_its_page_has_an_address(string setting, string? link)
    {
        ClusterTopology topology = Example.Compile(
            $$"""{ "name": "orders", "hosts": ["a", "b", "c"], "monitoring": { "enabled": true{{setting}} } }"""
        );
        YamlNode rule = ((YamlSequenceNode)Example.Yaml("monitoring/rules.yml", topology)["groups"][0]["rules"]).Single(static r =>
            r.Scalar("alert") == "ProxyNotSeen"
        );
        Assert.Equal(link, rule.Scalar("annotations/runbook_url"));
        Assert.Contains("\n## ProxyNotSeen\n", Example.Text("monitoring/alerts.md", topology), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(""" "hosts": ["a", "b", "c"] """)]
    [InlineData(
        """
             "hosts": [{ "name": "a", "disk": "10GB" }, { "name": "b", "disk": "20GB" }, "c"],
             "patroni": { "synchronousMode": "off" }, "objectives": { "dataLoss": "some" }
            """
    )]
    [InlineData(""" "hosts": ["a"], "postgres": { "version": 15 } """)]
    public async Task Prometheus_takes_configuration_and_rules(string manifest)
    {
        Write(Example.Compile($$"""{ "name": "orders", "monitoring": { "enabled": true }, {{manifest}} }"""));
        await Promtool("check", "config", Path.Combine(_folder, "monitoring/prometheus.yml"));
        await Promtool("check", "config", Path.Combine(_folder, "monitoring/prometheus.swarm.yml"));
        await Promtool("check", "rules", "--lint-fatal", Path.Combine(_folder, "monitoring/rules.yml"));
    }

    [Fact]
    public async Task Every_alert_fires_for_its_reason_and_is_silent_without()
    {
        var rendered = Example.Yaml("monitoring/rules.yml", s_topology)["groups"].AllNodes.OfType<YamlMappingNode>().ToList();
        List<string> files = [];
        // Each rule alone, as no rule reads another: promtool would evaluate all of them for each minute of every case.
        foreach (IGrouping<string, AlertCase> cases in AlertCase.All.GroupBy(static c => c.Alert))
        {
            Alert alert = s_alerts.Single(a => a.Name == cases.Key);
            YamlSequenceNode rule = new(rendered.Single(r => r.Scalar("alert") == alert.Name));
            using (StreamWriter rules = new(Path.Combine(_folder, $"{alert.Name}.yml")))
            {
                YamlMappingNode groups = new()
                {
                    { "groups", new YamlSequenceNode(new YamlMappingNode { { "name", "one" }, { "rules", rule } }) },
                };
                new YamlStream(new YamlDocument(groups)).Save(rules, assignAnchors: false);
            }
            StringBuilder tests = new($"rule_files: [{alert.Name}.yml]\nevaluation_interval: 1m\ntests:\n");
            foreach (AlertCase each in cases)
            {
                long end = each.Minutes + (alert.After.Seconds / 60) + 1;
                tests.Append(Text($"{each.Alert} fires", each.Fires, each.Alert, end, fires: true));
                tests.Append(Text($"{each.Alert} is silent", each.Silent, each.Alert, end, fires: false));
            }
            files.Add(Path.Combine(_folder, $"{alert.Name}.tests.yml"));
            await File.WriteAllTextAsync(files[^1], tests.ToString(), TestContext.Current.CancellationToken);
        }

        await Promtool(["test", "rules", .. files]);
    }

    private static string Text(string name, string[] series, string alert, long end, bool fires)
    {
        StringBuilder text = new($"  - name: {name}\n    interval: 1m\n    input_series:\n");
        foreach (string each in series)
        {
            int labels = each.LastIndexOf('}') + 1;
            text.Append($"      - series: '{each[..labels]}'\n        values: '{each[labels..].Trim()}'\n");
        }
        text.Append($"    promql_expr_test:\n      - expr: 'group(ALERTS{{alertname=\"{alert}\",alertstate=\"firing\"}})'\n");
        text.Append($"        eval_time: {end}m\n        exp_samples: [{(fires ? "{ labels: '{}', value: 1 }" : "")}]\n");
        return text.Replace("$", "cluster=\"orders\"").ToString();
    }

    private void Write(ClusterTopology topology)
    {
        ArtifactWriter.Write(_folder, ArtifactRenderer.Render(topology));
        File.WriteAllText(Path.Combine(_folder, "monitoring/ca.crt"), Certificates.Files(topology)["/run/secrets/ca.crt"]);
        File.WriteAllText(Path.Combine(_folder, "monitoring/password"), "secret");
    }

    private static async Task Promtool(params string[] arguments)
    {
        (int code, string output) = await Tool.Run("promtool", arguments);
        Assert.SkipWhen(code == -1, "promtool is not installed: build/packages.sh prometheus");
        Assert.True(code == 0, output);
    }

    [GeneratedRegex(@"(\w+)\{([^}]*)\}")]
    private static partial Regex Selector();

    [GeneratedRegex(@"([a-z_]+)=")]
    private static partial Regex Label();
}
