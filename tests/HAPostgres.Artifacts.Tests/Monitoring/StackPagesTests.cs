using YamlDotNet.RepresentationModel;
using static HAPostgres.Artifacts.Tests.Monitoring.PrometheusServiceTests;

namespace HAPostgres.Artifacts.Tests.Monitoring;

/// <summary>The status page and Grafana as services of the stack.</summary>
public class StackPagesTests
{
    private static readonly ClusterTopology s_topology = Example.Compile(SharedManifests.StatusPages);

    [Fact]
    public void No_service_but_the_status_collector_has_an_engines_socket_and_only_where_it_is_asked_for()
    {
        Assert.Equal(
            ["status-collector"],
            Example
                .Services(s_topology)
                .Where(static s => Targets(s.Service, "volumes").Contains("/run/docker.sock"))
                .Select(static s => s.Name)
        );
        ClusterTopology without = Example.Compile(
            SharedManifests.StatusPages.Replace("\"statusPage\": true,", "", StringComparison.Ordinal)
        );
        Assert.DoesNotContain("docker.sock", Example.Text("docker-compose.infra.yml", without), StringComparison.Ordinal);
        Assert.DoesNotContain("hapostgres_deployment", Example.Text("monitoring/rules.yml", without), StringComparison.Ordinal);
    }

    [Fact]
    public void Only_what_watches_the_cluster_has_its_health_checked_less_often() =>
        Assert.Equal(
            ["grafana", "metrics", "prometheus", "status", "status-collector"],
            Example
                .Services(s_topology)
                .Where(static s => $"{s.Service.At("healthcheck/interval")}" != "10s")
                .Select(static s => s.Name)
                .Order(StringComparer.Ordinal)
        );

    [Theory]
    [InlineData("status", new string[0])]
    [InlineData("status-collector", new[] { "ca.crt", "haproxy_stats_password", "monitor_password" })]
    public void The_status_services_run_on_managers_with_a_proxy_and_publish_nothing(string name, string[] secrets)
    {
        YamlNode service = Example.Stack(s_topology).At($"services/{name}")!;

        Assert.Equal(["node.labels.orders.haproxy == true", "node.role == manager"], service.Scalars("deploy/placement/constraints"));
        Assert.Null(service.At("ports"));
        Assert.Equal(secrets, Targets(service, "secrets").Order(StringComparer.Ordinal));
    }

    [Fact]
    public void The_service_with_the_docker_socket_shares_no_network_and_no_socket_directory()
    {
        var services = Example.Services(s_topology).ToList();
        YamlNode collector = services.Single(static s => Targets(s.Service, "volumes").Contains("/run/docker.sock")).Service;

        string network = Assert.Single(collector.At("networks")!.Keys());
        Assert.Single(services, s => s.Service.At($"networks/{network}") is not null);
        Assert.Equal("false", Example.Stack(s_topology).Scalar($"networks/{network}/attachable"));
        Assert.Equal(["/run/docker.sock", "/run/hapg-status", "/tmp", "/run/hapg-usage"], Targets(collector, "volumes"));
        Assert.Null(Example.Stack(s_topology).At("services/status/user"));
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
