namespace HAPostgres.Images.Tests;

/// <summary>The passwords that the proxy accepts on its status port, and the alerts that leave Prometheus.</summary>
public class MonitoringLoginTests
{
    /// <summary>No backend is running, so the proxy answers a request that it passes on with 503.</summary>
    [Fact]
    public async Task The_metrics_password_reads_metrics_and_nothing_else()
    {
        string[] expected =
        [
            "200 admin:metricsSecret GET /metrics",
            "503 admin:metricsSecret GET /metrics/host",
            "401 admin:metricsSecret POST /metrics",
            "401 admin:metricsSecret GET /stats",
            "401 admin:metricsSecret GET /cluster",
            "401 admin:metricsSecret GET /status/",
            "401 admin:metricsSecret GET /grafana/",
            "401 admin:metricsSecret GET /prometheus/graph",
            "401 admin:metricsSecret POST /alertmanager/api/v2/silences",
            "401 other:metricsSecret GET /metrics",
            "401 admin: GET /metrics",
            "401 admin:prometheusSecret GET /metrics",
            "200 admin:secret GET /metrics",
            "200 admin:secret GET /stats",
        ];
        ClusterTopology topology = Example.Compile(SharedManifests.StatusPages);
        Dictionary<string, string> files = Certificates.Files(topology);
        files["/etc/haproxy/haproxy.cfg"] = Example
            .Text("haproxy/haproxy.cfg", topology)
            .Replace(" ssl crt /run/secrets/haproxy.crt alpn h2,http/1.1", "", StringComparison.Ordinal);
        files["/run/secrets/haproxy_stats_password"] = "secret";
        files["/requests"] = string.Concat(expected.Select(static e => $"{e[4..]}\n"));
        const string Script = """
            entrypoint >/tmp/log 2>&1 &
            for try in {1..300}; do healthcheck 2>/dev/null && break; sleep 0.1; done
            while read -r login method path; do
              exec 3<>/dev/tcp/127.0.0.1/7000
              printf '%s %s HTTP/1.0\r\nContent-Length: 0\r\nAuthorization: Basic %s\r\n\r\n' "$method" "$path" "$(printf %s "$login" | base64)" >&3
              read -r _ status _ <&3
              echo "$status $login $method $path"
            done </requests
            """;

        (int code, string output) = await ToolImage.Run($"hapostgres/haproxy:{ProductVersion.Text}", Script, files);

        Assert.True(code == 0, output);
        Assert.Equal(expected, output.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    /// <summary>
    /// The receiver is an HTTPS server whose CA is installed like a public one, with the tools of the package ca-certificates. The link
    /// contains braces, which Prometheus must not evaluate.
    /// </summary>
    [LongFact]
    public async Task An_alert_reaches_an_https_receiver_with_its_link_unchanged()
    {
        const string Page = "https://wiki.example/{{$labels.host}}/{{{x";
        ClusterTopology topology = Example.Compile(
            $$"""{ "name": "orders", "hosts": ["a"], "monitoring": { "prometheus": "a", "alertPage": "{{Page}}" } }"""
        );
        Dictionary<string, string> files = Certificates.Files(topology);
        files["/etc/prometheus/prometheus.yml"] = Example
            .Text("monitoring/prometheus.yml", topology)
            .Replace("15s", "1s", StringComparison.Ordinal);
        files["/etc/prometheus/rules.yml"] = Example
            .Text("monitoring/rules.yml", topology)
            .Replace("for: \"60s\"", "for: \"0s\"", StringComparison.Ordinal);
        files["/etc/prometheus/alertmanager.yml"] = """
            route: { receiver: mock, group_wait: 0s }
            receivers: [{ name: mock, webhook_configs: [{ url: "https://localhost:8443/" }] }]
            """;
        files["/usr/local/share/ca-certificates/mock.crt"] = files["/run/secrets/ca.crt"];
        const string Script = """
            update-ca-certificates >/dev/null || exit
            sleep 600 | openssl s_server -quiet -accept 8443 -cert /run/secrets/prometheus.crt -key /run/secrets/prometheus.key >/tmp/alerts &
            entrypoint >/tmp/log 2>&1 &
            for try in {1..600}; do grep --max-count=1 --only-matching '"runbook_url":"[^#]*' /tmp/alerts && exit; sleep 0.1; done
            cat /tmp/log
            exit 1
            """;

        (int code, string output) = await ToolImage.Run(
            $"hapostgres/prometheus:{ProductVersion.Text}",
            Script,
            files,
            "--user=0:0",
            "--tmpfs=/var/lib/prometheus:uid=0",
            "--env=HAPG_USER=admin",
            "--env=HAPG_URL=https://a:7000",
            "--env=HAPG_RETENTION=86400s",
            "--env=HAPG_MAX_SIZE=536870912B"
        );

        Assert.True(code == 0, output);
        Assert.Equal($"\"runbook_url\":\"{Page}", output.Split('\n')[0]);
    }
}
