using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;

namespace HAPostgres.Cluster;

/// <summary>Prometheus and Alertmanager of the stack as an operator reaches them: at the port of the status page, with its login.</summary>
internal sealed class StackPrometheus : IDisposable
{
    private readonly HttpClientHandler _handler = new()
    {
        ServerCertificateCustomValidationCallback = HttpClientHandler.DangerousAcceptAnyServerCertificateValidator,
    };
    private readonly HttpClient _client;

    /// <param name="host">The address of any host with a proxy.</param>
    public StackPrometheus(string host, HAProxyTopology proxy)
    {
        _client = new(_handler) { BaseAddress = new Uri($"https://{host}:{proxy.StatsPort}") };
        string login = $"{proxy.StatsUser}:{LabCluster.Variable("HAPROXY_STATS_PASSWORD")}";
        _client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue(
            "Basic",
            Convert.ToBase64String(Encoding.UTF8.GetBytes(login))
        );
    }

    /// <summary>For the other pages at this port.</summary>
    public HttpClient Client => _client;

    /// <summary>The labels of each series that an expression has now.</summary>
    public async Task<IReadOnlyList<JsonNode>> AskAsync(string expression) =>
        [
            .. (await GetAsync($"/prometheus/api/v1/query?query={Uri.EscapeDataString(expression)}"))["data"]!["result"]!
                .AsArray()
                .Select(static s => s!["metric"]!),
        ];

    /// <summary>The pending and firing alerts.</summary>
    public async Task<string[]> ActiveAsync() => Names(await AskAsync("ALERTS"));

    /// <summary>Alerts that Alertmanager would tell people of.</summary>
    public async Task<string[]> ToldAsync() =>
        Names((await GetAsync("/alertmanager/api/v2/alerts")).AsArray().Select(static a => a!["labels"]!));

    public void Dispose()
    {
        _client.Dispose();
        _handler.Dispose();
    }

    private static string[] Names(IEnumerable<JsonNode> alerts) =>
        [.. alerts.Select(static a => $"{a["alertname"]} {a["instance"] ?? a["host"]}".Trim()).Distinct().Order(StringComparer.Ordinal)];

    private async Task<JsonNode> GetAsync(string path) => JsonNode.Parse(await _client.GetStringAsync(new Uri(path, UriKind.Relative)))!;
}
