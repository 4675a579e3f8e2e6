using YamlDotNet.RepresentationModel;
using static HAPostgres.Artifacts.Tests.Monitoring.PrometheusServiceTests;

namespace HAPostgres.Artifacts.Tests.Monitoring;

/// <summary>The status page and Grafana as services of the stack.</summary>
public class StackPagesTests
{
    public const string Manifest = """
        {
          "name": "orders", "hosts": ["a", "b", "c"],
          "monitoring": { "statusPage": true, "prometheus": { "host": "c", "grafana": "grafana/grafana:12.2.0" } }
        }
        """;

    private static readonly ClusterTopology s_topology = Example.Compile(Manifest);

    [Fact]
    public void No_service_but_the_status_page_has_an_engines_socket_and_only_where_it_is_asked_for()
    {
        Assert.Equal(
            ["status"],
            Example
                .Services(s_topology)
                .Where(static s => Targets(s.Service, "volumes").Contains("/run/docker.sock"))
                .Select(static s => s.Name)
        );
        ClusterTopology without = Example.Compile(Manifest.Replace("\"statusPage\": true,", "", StringComparison.Ordinal));
        Assert.DoesNotContain("docker.sock", Example.Text("docker-compose.infra.yml", without), StringComparison.Ordinal);
        Assert.DoesNotContain("hapostgres_deployment", Example.Text("monitoring/rules.yml", without), StringComparison.Ordinal);
    }

    [Fact]
    public void Only_what_watches_the_cluster_has_its_health_checked_less_often() =>
        Assert.Equal(
            ["grafana", "metrics", "prometheus", "status"],
            Example
                .Services(s_topology)
                .Where(static s => $"{s.Service.At("healthcheck/interval")}" != "10s")
                .Select(static s => s.Name)
                .Order(StringComparer.Ordinal)
        );

    [Fact]
    public void The_status_page_runs_on_managers_with_a_proxy_and_publishes_nothing()
    {
        YamlNode service = Example.Stack(s_topology).At("services/status")!;

        Assert.Equal(["node.labels.orders.haproxy == true", "node.role == manager"], service.Scalars("deploy/placement/constraints"));
        Assert.Null(service.At("ports"));
        Assert.Equal(["ca.crt", "haproxy_stats_password", "monitor_password"], Targets(service, "secrets").Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Grafana_has_every_dashboard_and_every_file_that_its_settings_name_and_no_way_out()
    {
        YamlNode service = Example.Stack(s_topology).At("services/grafana")!;
        Artifact[] files = [.. ArtifactRenderer.Render(s_topology)];
        string[] mounted = [.. Targets(service, "configs"), .. Targets(service, "secrets").Select(static s => $"/run/secrets/{s}")];
        string[] named =
        [
            .. files
                .Where(static f => f.RelativePath.StartsWith("monitoring/grafana/", StringComparison.Ordinal))
                .SelectMany(static f => f.Text.Split([' ', '\n', '{', '}']))
                .Where(static word => word.StartsWith('/')),
        ];

        Assert.Equal("grafana/grafana:12.2.0", service.Scalar("image"));
        Assert.Equal([s_topology.Networks.Backend], service.At("networks")!.Keys());
        Assert.Null(service.At("ports"));
        Assert.Equal(["/etc/grafana/dashboards"], named.Except(mounted));
        Assert.Equal(
            files.Select(static f => f.RelativePath).Where(static f => f.StartsWith("monitoring/dashboard", StringComparison.Ordinal)),
            mounted
                .Where(static m => m.StartsWith("/etc/grafana/dashboards/", StringComparison.Ordinal))
                .Select(static m => $"monitoring/{Path.GetFileName(m)}")
                .Order(StringComparer.Ordinal)
        );
    }
}
