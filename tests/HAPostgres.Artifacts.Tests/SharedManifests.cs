namespace HAPostgres.Artifacts.Tests;

/// <summary>Manifests whose rendered files are also tested in containers.</summary>
internal static class SharedManifests
{
    public const string Subnets = """
        {
          "name": "orders",
          "hosts": ["a", "b", "c"],
          "etcd": { "hostPort": 2380 },
          "backup": { "repositories": [{ "host": "c" }, { "s3": { "bucket": "orders", "endpoint": "s3.example" } }] },
          "monitoring": { "prometheus": "c", "statusPage": true },
          "networks": {
            "application": { "name": "shop", "subnet": "172.28.0.0/24" },
            "internal": { "name": "members", "subnet": "172.28.1.0/24" },
            "backend": { "subnet": "172.28.2.0/24" },
            "etcdHosts": { "subnet": "172.28.3.0/24" },
            "repositoryEgress": { "subnet": "172.28.4.0/24" },
            "prometheusEgress": { "subnet": "172.28.5.0/24" },
            "statusEgress": { "subnet": "172.28.6.0/24" },
            "mtu": 1400,
            "encrypted": true
          }
        }
        """;

    public const string StatusPages = """
        {
          "name": "orders", "hosts": ["a", "b", "c"],
          "monitoring": { "statusPage": true, "prometheus": { "host": "c", "grafana": "grafana/grafana:12.2.0" } }
        }
        """;
}
