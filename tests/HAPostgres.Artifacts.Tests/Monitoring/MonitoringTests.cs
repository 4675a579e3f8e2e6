using YamlDotNet.RepresentationModel;

namespace HAPostgres.Artifacts.Tests.Monitoring;

public class MonitoringTests
{
    private const string Hosts = """ "name": "orders", "hosts": ["a", "b", "c"], "images": { "tag": "1" } """;

    private static readonly ClusterTopology s_without = Example.Compile($$"""{ {{Hosts}} }""");
    private static readonly ClusterTopology s_with = Example.Compile($$"""{ {{Hosts}}, "monitoring": { "enabled": true } }""");

    [Fact]
    public void A_cluster_without_monitoring_is_rendered_as_before()
    {
        Assert.DoesNotContain("onitoring", Example.Text("topology.json", s_without), StringComparison.Ordinal);
        Assert.DoesNotContain("metrics", Example.Text("docker-compose.infra.yml", s_without), StringComparison.Ordinal);
        Assert.DoesNotContain("metrics", Example.Text("haproxy/haproxy.cfg", s_without), StringComparison.Ordinal);
        Assert.DoesNotContain(ArtifactRenderer.Render(s_without), static a =>
            a.RelativePath.StartsWith("monitoring/", StringComparison.Ordinal)
        );
    }

    [Fact]
    public void The_service_publishes_nothing_and_has_one_password_and_one_key()
    {
        YamlNode service = Example.Stack(s_with).At("services/metrics")!;

        Assert.Null(service.At("ports"));
        Assert.Equal(
            ["internal-client.key", "monitor_password"],
            ((YamlSequenceNode)service["secrets"])
                .Select(static s => s.Scalar("target"))
                .Where(static t => !t!.EndsWith(".crt", StringComparison.Ordinal))
                .Order(StringComparer.Ordinal)
        );
        Assert.DoesNotContain(s_with.Networks.Application, service.At("networks")!.Keys());
        Assert.Equal(Example.Stack(s_with).Scalar("services/pgbouncer/hostname"), service.Scalar("environment/HAPG_POOLER"));
    }
}
