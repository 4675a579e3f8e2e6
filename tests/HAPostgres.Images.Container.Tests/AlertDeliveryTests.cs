using HAPostgres.Runtime.Workflows;

namespace HAPostgres.Images.Tests;

/// <summary>From a real cause to Alertmanager, by the rendered files: Prometheus of the stack beside a proxy of the cluster.</summary>
public sealed class AlertDeliveryTests : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hapostgres-").FullName;
    private readonly List<string> _containers = [];

    public async ValueTask DisposeAsync()
    {
        foreach (string container in _containers)
            await ToolImage.Docker("rm", "--force", "--volumes", container);
        Directory.Delete(_folder, recursive: true);
    }

    [LongFact]
    public async Task People_are_told_of_a_proxy_that_ended_until_it_is_back()
    {
        (string prometheus, IReadOnlyList<string> mounts) = await StartPrometheus([]);
        string proxy = await Start($"hapostgres/haproxy:{ProductVersion.Text}", [$"--network=container:{prometheus}", .. mounts]);
        const string Told = "amtool alert query alertname=ProxyNotSeen | grep --quiet ^ProxyNotSeen";

        await MemberContainers.Until(
            prometheus,
            "the proxy is seen",
            "curl --silent --config /tmp/curl --get --data-urlencode 'query=up{component=\"haproxy\"} == 1' "
                + "https://localhost:9090/prometheus/api/v1/query | grep --quiet haproxy-a"
        );
        await MemberContainers.Until(prometheus, "nobody is told of it", $"! {Told}");
        Assert.Equal(0, (await ToolImage.Docker("stop", proxy)).Code);
        await MemberContainers.Until(prometheus, "people are told of it", Told);
        Assert.Equal(0, (await ToolImage.Docker("start", proxy)).Code);
        await MemberContainers.Until(prometheus, "that is over", $"amtool alert query >/dev/null && ! {Told}");
    }

    [Theory]
    [InlineData("slack+http://127.0.0.1:8000/token", false, """/token .*"attachments".*This is a test notification""", "")]
    [LongData("http://127.0.0.1:8000/token-rejected", false, "TestNotification", "receiver alerts failed")]
    [LongData("http://127.0.0.1:1/token", false, "/heartbeat", "receiver alerts failed")]
    [LongData("http://127.0.0.1:8000/token", true, "/own .*TestNotification", "")]
    public async Task A_test_notification_reaches_its_receiver_or_fails(string url, bool hasOwnFile, string requests, string error)
    {
        Dictionary<string, string> secrets = new()
        {
            ["/run/secrets/alert_url"] = url,
            ["/run/secrets/heartbeat_url"] = "http://127.0.0.1:8000/heartbeat",
        };
        if (hasOwnFile)
            secrets["/run/secrets/alertmanager.yml"] = """
                route: { receiver: own, group_wait: 5s, group_by: [alertname] }
                receivers: [{ name: own, webhook_configs: [{ url: "http://127.0.0.1:8000/own" }] }]
                """;
        const string Receiver = """
            import http.server
            class Receiver(http.server.BaseHTTPRequestHandler):
                def do_POST(self):
                    print(self.path, self.rfile.read(int(self.headers['Content-Length'])), file=open("/tmp/requests", "a"), flush=True)
                    self.send_response_only(404 if 'rejected' in self.path else 200)
                    self.end_headers()
                    self.wfile.write(b'ok')
            http.server.HTTPServer(('127.0.0.1', 8000), Receiver).serve_forever()
            """;
        (string prometheus, IReadOnlyList<string> mounts) = await StartPrometheus(secrets);
        string receiver = await Start(
            BackupContainer.Image(17),
            [$"--network=container:{prometheus}", "--entrypoint=python3", .. mounts],
            "-c",
            Receiver
        );
        await MemberContainers.Until(prometheus, "Alertmanager responds", "amtool alert query");

        string send = AgentScript.Call(new TestNotification.Request("localhost:9093", "admin", 90));
        var result = AgentScript.Read<string[]>((await ToolImage.Docker("exec", receiver, "bash", "-c", send)).Output);

        Assert.True(error.Length == 0 ? result.Succeeded : result.Error.Contains(error, StringComparison.Ordinal), result.Error);
        await MemberContainers.Until(receiver, "the request arrives", $"grep --quiet '{requests}' /tmp/requests");
        Assert.False(hasOwnFile && (await ToolImage.Docker("exec", prometheus, "ls", "/etc/prometheus/rules.d/")).Code == 0);
        Assert.DoesNotContain("/token", (await ToolImage.Docker("logs", prometheus)).Output, StringComparison.Ordinal);
    }

    private async Task<(string Container, IReadOnlyList<string> Mounts)> StartPrometheus(Dictionary<string, string> secrets)
    {
        ClusterTopology topology = Example.Compile(
            """
            { "name": "orders", "hosts": ["a"], "monitoring": { "prometheus": "a" } }
            """
        );
        Dictionary<string, string> files = Certificates.Files(topology).Concat(secrets).ToDictionary();
        files[AgentScript.Path] = AgentScript.Text(topology);
        files["/run/secrets/haproxy_stats_password"] = "secret";
        files["/etc/haproxy/haproxy.cfg"] = Example.Text("haproxy/haproxy.cfg", topology);
        files["/etc/prometheus/prometheus.yml"] = Example
            .Text("monitoring/prometheus.yml", topology)
            .Replace("15s", "1s", StringComparison.Ordinal);
        files["/etc/prometheus/rules.yml"] = Example.Text("monitoring/rules.yml", topology);
        files["/etc/prometheus/alertmanager.yml"] = Example.Text("monitoring/alertmanager.example.yml", topology);
        IReadOnlyList<string> mounts = await ToolImage.Mount(files, _folder);
        string prometheus = await Start(
            $"hapostgres/prometheus:{ProductVersion.Text}",
            [
                "--network=none",
                "--add-host=a:127.0.0.1",
                "--env=HAPG_USER=admin",
                "--env=HAPG_URL=https://a:7000",
                "--env=HAPG_RETENTION=86400s",
                "--env=HAPG_MAX_SIZE=536870912B",
                .. mounts,
            ]
        );
        return (prometheus, mounts);
    }

    private async Task<string> Start(string image, IEnumerable<string> options, params string[] command)
    {
        await ToolImage.Find(image);
        (int code, string output) = await ToolImage.Docker(["run", "--detach", "--cap-drop=ALL", .. options, image, .. command]);
        Assert.True(code == 0, output);
        _containers.Add(output.Trim());
        return output.Trim();
    }
}
