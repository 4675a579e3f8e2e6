using System.Diagnostics;
using System.Net;
using System.Text.Json;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>A real Prometheus with the rendered configuration as it is, for which the lab's hosts have the manifest's names.</summary>
internal sealed class PrometheusServer : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("hapostgres-");
    private readonly HttpClient _client;
    private readonly Process _process;

    /// <param name="discovers">Whether it knows no names, and asks a manager for the hosts.</param>
    /// <param name="scrapes">Otherwise it got the rules, and not the entry of scrape_configs.</param>
    public PrometheusServer(Lab lab, ArtifactsVariant artifacts, bool discovers = false, bool scrapes = true)
    {
        string File(string name, string text)
        {
            string path = Path.Combine(_folder.FullName, name);
            System.IO.File.WriteAllText(path, text);
            return path;
        }
        string Rendered(string name) => System.IO.File.ReadAllText(Path.Combine(artifacts.Path, "monitoring", name));
        File("rules.yml", Rendered("rules.yml"));
        File(
            "prometheus.yml",
            !scrapes ? "rule_files: [rules.yml]"
                : discovers
                    ? Rendered("prometheus.swarm.yml")
                        .Replace("unix:///var/run/docker.sock", lab.EngineOf("node1"), StringComparison.Ordinal)
                : Rendered("prometheus.yml")
        );
        File("ca.crt", System.IO.File.ReadAllText(Path.Combine(ExampleSwarm.Secrets, "tls", "ca.crt")));
        File("password", LabCluster.Variable("HAPOSTGRES_METRICS_PASSWORD"));
        string hosts = File(
            "hosts",
            discovers ? "" : string.Concat(artifacts.Topology.Hosts.Select(h => $"{lab.AddressOf(h.Name)} {h.Name}\n"))
        );
        int port = TestPorts.Reserve();
        _client = new() { BaseAddress = new Uri($"http://127.0.0.1:{port}/api/v1/") };
        _process = Process.Start(
            new ProcessStartInfo(
                "unshare",
                [
                    "--mount",
                    "bash",
                    "-c",
                    "mount --bind \"$0\" /etc/hosts && exec prometheus \"$@\" 2>\"$0.log\"",
                    hosts,
                    $"--config.file={_folder.FullName}/prometheus.yml",
                    $"--storage.tsdb.path={_folder.FullName}/data",
                    $"--web.listen-address=127.0.0.1:{port}",
                ]
            )
        )!;
    }

    /// <summary>Labels and value of each series that an expression has now.</summary>
    public async Task<IReadOnlyList<string>> AskAsync(string expression)
    {
        CancellationToken cancel = TestContext.Current.CancellationToken;
        try
        {
            using HttpResponseMessage answer = await _client.GetAsync($"query?query={Uri.EscapeDataString(expression)}", cancel);
            // It reads what it has stored.
            if (answer.StatusCode == HttpStatusCode.ServiceUnavailable)
                return [];
            using var json = JsonDocument.Parse(await answer.Content.ReadAsStringAsync(cancel));
            Assert.True(answer.IsSuccessStatusCode, $"{expression}: {json.RootElement}");
            return [.. json.RootElement.GetProperty("data").GetProperty("result").EnumerateArray().Select(static s => s.GetRawText())];
        }
        catch (HttpRequestException) when (!_process.HasExited)
        {
            // It starts.
            return [];
        }
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill(entireProcessTree: true);
        await _process.WaitForExitAsync();
        _process.Dispose();
        _client.Dispose();
        _folder.Delete(recursive: true);
    }
}
