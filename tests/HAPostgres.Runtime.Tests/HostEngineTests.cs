using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>The real host jobs, with a simulated Docker Engine on a socket in a scratch directory.</summary>
public sealed class HostEngineTests : IDisposable
{
    private readonly string _host = Directory.CreateTempSubdirectory("hapg-host").FullName;

    public void Dispose() => Directory.Delete(_host, recursive: true);

    [Fact]
    public async Task The_probe_reports_images_with_their_platforms_and_volumes()
    {
        const string Responses = "responses = {'/images/etcd:1/json': [{'Architecture': 'arm64'}], '/volumes/v': [{'Name': 'v'}]}";
        HostState state = (await RunAsync(new HostProbe.Request(["etcd:1", "etcd:2"], ["v", "w"], []), Responses)).Value;
        Assert.True(state.EngineReached);
        Assert.Equal(["etcd:2"], state.MissingImages);
        Assert.Equal(["v"], state.Volumes);
        Assert.Equal(new("etcd:1", "linux/arm64"), Assert.Single(state.Platforms));
    }

    [Theory]
    [InlineData("/images/i:1/json", "b''")]
    [InlineData("/images/i:1/json", @"b'HTTP/1.0 200 OK\n\n'")]
    [InlineData("/volumes/v", @"b'HTTP/1.0 500 Error\n\n'")]
    [InlineData("/volumes/v", @"b'HTTP/1.0 200 OK\nContent-Length: 9\n\n{'")]
    public async Task An_object_that_the_engine_does_not_report_is_neither_present_nor_missing(string path, string response)
    {
        var result = await RunAsync(new HostProbe.Request(["i:1"], ["v"], []), $"responses = {{'{path}': [{response}]}}");
        Assert.Equal("failed", result.Code);
        Assert.Contains(path, result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_failure_in_a_confined_container_has_its_own_code()
    {
        const string Setup = """
            from hapg_agent.host import inspection
            inspection.is_confined = lambda: True
            responses = {'/volumes/v': [b'']}
            """;
        Assert.Equal("confined", (await RunAsync(new HostProbe.Request([], ["v"], []), Setup)).Code);
    }

    [Fact]
    public async Task Invalid_statistics_affect_only_their_own_container()
    {
        const string Responses = """
            def sample(second):
                return {
                    'cpu_stats': {'cpu_usage': {'total_usage': 50 + second}, 'system_cpu_usage': 1000 + 20 * second, 'online_cpus': 2},
                    'memory_stats': {'usage': 150, 'limit': 1000, 'stats': {'inactive_file': 50}},
                }
            samples = {
                'busy': [sample(0), sample(1)], 'bare': [{'cpu_stats': {}, 'memory_stats': {}}] * 2, 'exited': [],
                'garbled': [b'HTTP/1.0 200 OK\n\n{"name'], 'other': [{'name': ''}] * 2,
            }
            responses = {f'/containers/{name}/stats': found for name, found in samples.items()}
            responses['/containers/json'] = [[{'Names': [f'/{name}']} for name in samples]]
            """;
        var (values, errors) = (await RunAsync(new ResourceProbe.Request(), Responses)).Value;
        Assert.Equal(new(10, 100, 1000), values["busy"]);
        Assert.Equal(new(null, null, null), values["bare"]);
        Assert.Equal(["exited", "garbled", "other"], errors.Keys);
    }

    /// <param name="setup">Defines the successive responses for each path, as JSON values or raw bytes.</param>
    private Task<AgentResult<T>> RunAsync<T>(IAgentRequest<T> request, string setup) =>
        LocalAgent.RunAsync(
            request,
            $"""
            {LocalAgent.Host(_host)}
            {setup}
            import http.server, json, socketserver, threading
            class Handler(http.server.BaseHTTPRequestHandler):
                def do_GET(self):
                    found = (responses.get(self.path.partition('?')[0]) or [b'HTTP/1.0 404 Not Found\n\n']).pop(0)
                    self.wfile.write(found if isinstance(found, bytes) else b'HTTP/1.0 200 OK\n\n' + json.dumps(found).encode())
            os.mkdir('{_host}/run')
            threading.Thread(target=socketserver.UnixStreamServer('{_host}/run/docker.sock', Handler).serve_forever, daemon=True).start()
            """
        );
}
