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
        ClusterTopology topology = Example.Compile(
            """
            { "name": "orders", "hosts": ["a"], "monitoring": { "prometheus": "a" } }
            """
        );
        Dictionary<string, string> files = Certificates.Files(topology);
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

    private async Task<string> Start(string image, IEnumerable<string> options)
    {
        await ToolImage.Find(image);
        (int code, string output) = await ToolImage.Docker(["run", "--detach", "--cap-drop=ALL", .. options, image]);
        Assert.True(code == 0, output);
        _containers.Add(output.Trim());
        return output.Trim();
    }
}
