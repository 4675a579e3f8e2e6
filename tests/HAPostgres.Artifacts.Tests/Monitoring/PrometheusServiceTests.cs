using YamlDotNet.RepresentationModel;

namespace HAPostgres.Artifacts.Tests.Monitoring;

/// <summary>Prometheus and Alertmanager as a service of the stack.</summary>
public class PrometheusServiceTests
{
    private static readonly ClusterTopology s_without = Compile(""" "monitoring": { "enabled": true } """);
    private static readonly ClusterTopology s_with = Compile(""" "monitoring": { "prometheus": "c" } """);

    [Fact]
    public void A_cluster_whose_prometheus_is_elsewhere_has_nothing_of_it()
    {
        foreach (string path in new[] { "docker-compose.infra.yml", "haproxy/haproxy.cfg", "topology.json", "README.md" })
            Assert.DoesNotContain("prometheus", Example.Text(path, s_without).Replace("prometheus-exporter", ""), StringComparison.Ordinal);
        Assert.Null(Example.Yaml("monitoring/prometheus.yml", s_without).At("alerting"));
    }

    [Fact]
    public void The_service_runs_on_its_host_publishes_nothing_and_alone_has_its_way_out()
    {
        YamlNode stack = Example.Stack(s_with);
        YamlNode service = stack.At("services/prometheus")!;

        Assert.Equal(["node.labels.orders.prometheus == c"], service.Scalars("deploy/placement/constraints"));
        Assert.Null(service.At("ports"));
        Assert.Equal(
            ["ca.crt", "metrics_password", "prometheus.crt", "prometheus.key", "prometheus_password"],
            Targets(service, "secrets").Order(StringComparer.Ordinal)
        );
        Assert.Equal([s_with.Networks.Backend, "prometheus-egress"], service.At("networks")!.Keys());
        Assert.Equal("false", stack.Scalar("networks/prometheus-egress/internal"));
        Assert.Equal(
            ["prometheus"],
            Example.Services(s_with).Where(static s => s.Service.At("networks/prometheus-egress") is not null).Select(static s => s.Name)
        );
        Assert.Equal(("1296000s", $"{5L << 30}B"), (Variable("HAPG_RETENTION"), Variable("HAPG_MAX_SIZE")));
        Assert.Equal("https://c:7000", Variable("HAPG_URL"));

        string? Variable(string name) => service.Scalar($"environment/{name}");
    }

    [Theory]
    [InlineData(""" "c" """, "5GB")]
    [InlineData(""" { "name": "c", "disk": "1TB" } """, "5GB")]
    [InlineData(""" { "name": "c", "disk": "20GB" } """, "2GB")]
    public void Metrics_take_a_tenth_of_a_small_disk(string host, string size) =>
        Assert.Equal(
            size,
            Example
                .Compile($$"""{ "name": "orders", "hosts": ["a", "b", {{host}}], "monitoring": { "prometheus": "c" } }""")
                .Monitoring!.Prometheus!.MaxSize.ToString()
        );

    [Fact]
    public void It_is_off_where_monitoring_is() =>
        Assert.Null(Compile(""" "monitoring": { "enabled": false, "prometheus": "c" } """).Monitoring);

    [Fact]
    public void Links_in_alerts_lead_to_a_host_with_a_proxy() =>
        Assert.Equal(
            "https://a:7443",
            Example
                .Stack(
                    Compile(
                        """ "monitoring": { "prometheus": "c" }, "haproxy": { "hosts": ["a", "b"], "statsPort": 7443 }, "pgbouncer": { "hosts": ["a", "b"] } """
                    )
                )
                .Scalar("services/prometheus/environment/HAPG_URL")
        );

    /// <summary>It is the same file that a Prometheus elsewhere gets, which finds all it names beside it.</summary>
    [Fact]
    public void The_service_gets_the_rendered_files_and_the_users_receivers_once_they_are_named()
    {
        Assert.Equal(
            ["/etc/prometheus/prometheus.yml", "/etc/prometheus/rules.yml", "/etc/prometheus/alertmanager.yml"],
            Targets(Example.Stack(s_with).At("services/prometheus")!, "configs")
        );
        Assert.Single(ArtifactRenderer.Render(s_with), static a => a.RelativePath == "monitoring/rules.yml");

        ClusterTopology told = Compile(
            """ "monitoring": { "prometheus": "c" }, "secrets": { "names": { "alertmanager.yml": "on-call-2" } } """
        );
        Assert.Contains("alertmanager.yml", Targets(Example.Stack(told).At("services/prometheus")!, "secrets"));
        Assert.Equal("on-call-2", Example.Stack(told).Scalar("secrets/alertmanager.yml/name"));
    }

    internal static IEnumerable<string> Targets(YamlNode service, string kind) =>
        ((YamlSequenceNode)service[kind]).Select(static m => m.Scalar("target")!);

    private static ClusterTopology Compile(string settings) =>
        Example.Compile($$"""{ "name": "orders", "hosts": ["a", "b", "c"], {{settings}} }""");
}
