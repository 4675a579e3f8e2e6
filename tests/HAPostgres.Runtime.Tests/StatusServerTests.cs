using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Status.Page;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>The status page as a browser asks for it, on a port of this machine.</summary>
public class StatusServerTests
{
    [Fact]
    public Task The_page_brings_its_own_script_and_loads_nothing_from_elsewhere() =>
        ServeAsync(
            static async (http, _) =>
            {
                using HttpResponseMessage answer = await http.GetAsync("/");
                string page = await answer.Content.ReadAsStringAsync();
                string policy = answer.Headers.GetValues("Content-Security-Policy").Single();
                string nonce = policy.Split("script-src 'nonce-")[1].Split('\'')[0];
                Assert.StartsWith("default-src 'none'", policy, StringComparison.Ordinal);
                Assert.Contains($"<script nonce=\"{nonce}\">", page, StringComparison.Ordinal);
                Assert.DoesNotContain("//", page.Replace("// ", "", StringComparison.Ordinal), StringComparison.Ordinal);
                Assert.DoesNotContain("innerHTML", page, StringComparison.Ordinal);
                Assert.DoesNotContain(nonce, await http.GetStringAsync("/"), StringComparison.Ordinal);
            }
        );

    [Theory]
    [InlineData("GET", "localhost", "/", HttpStatusCode.OK)]
    [InlineData("GET", "127.0.0.1:8080", "/", HttpStatusCode.OK)] // By a tunnel from another port.
    [InlineData("GET", "attacker.example", "/", HttpStatusCode.NotFound)] // A name that its owner made point here.
    [InlineData("GET", "attacker.example", "/events", HttpStatusCode.NotFound)]
    [InlineData("GET", "localhost.attacker.example", "/", HttpStatusCode.NotFound)]
    [InlineData("GET", "localhost", "/other", HttpStatusCode.NotFound)]
    [InlineData("POST", "localhost", "/", HttpStatusCode.MethodNotAllowed)]
    [InlineData("DELETE", "localhost", "/events", HttpStatusCode.MethodNotAllowed)]
    public Task It_answers_only_reads_under_its_own_names(string method, string host, string path, HttpStatusCode expected) =>
        ServeAsync(
            async (http, _) =>
            {
                using HttpRequestMessage request = new(new HttpMethod(method), path);
                request.Headers.Host = host;
                using HttpResponseMessage answer = await http.SendAsync(request);
                Assert.Equal(expected, answer.StatusCode);
                if (expected != HttpStatusCode.OK)
                    Assert.DoesNotContain("orders", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
            }
        );

    [Fact]
    public Task The_state_comes_as_an_event_and_the_drawing_as_a_picture() =>
        ServeAsync(
            static async (http, _) =>
            {
                using StreamReader events = new(await http.GetStreamAsync("/events"));
                string? line = await events.ReadLineAsync();
                Assert.StartsWith("data: ", line, StringComparison.Ordinal);
                using JsonDocument message = JsonDocument.Parse(line!["data: ".Length..]);
                JsonElement state = message.RootElement.GetProperty("state");
                Assert.Equal("orders", state.GetProperty("cluster").GetString());
                Assert.Equal("loading", state.GetProperty("members").GetProperty("unseen").GetString());
                Assert.Equal(JsonValueKind.Null, state.GetProperty("members").GetProperty("rows").ValueKind);

                using HttpResponseMessage drawing = await http.GetAsync("/topology.svg?stacked=1");
                Assert.Equal("image/svg+xml", drawing.Content.Headers.ContentType!.MediaType);
                Assert.Contains(">unknown<", await drawing.Content.ReadAsStringAsync(), StringComparison.Ordinal);
            }
        );

    [Fact]
    public Task A_proxy_gets_the_page_by_a_unix_socket_also_where_a_killed_service_has_left_one() =>
        ServeAsync(
            static async (http, _) =>
            {
                string path = Path.GetTempFileName();
                using CancellationTokenSource end = new();
                Task relay = SocketRelay.RunAsync(path, http.BaseAddress!.Port, end.Token);
                using Socket proxy = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                await proxy.ConnectAsync(new UnixDomainSocketEndPoint(path));
                await proxy.SendAsync("GET / HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n"u8.ToArray());
                using StreamReader answer = new(new NetworkStream(proxy));
                Assert.Matches("(?s)^HTTP/1.1 200 .*</html>", await answer.ReadToEndAsync());
                await end.CancelAsync();
                await Assert.ThrowsAnyAsync<OperationCanceledException>(() => relay);
            }
        );

    [Fact]
    public Task A_port_in_use_is_named() =>
        ServeAsync(
            static (http, feed) =>
            {
                int port = http.BaseAddress!.Port;
                DeployException refused = Assert.Throws<DeployException>(() => new StatusServer(new LivePage(feed), Silent, port));
                Assert.Equal(ExitCode.PreconditionMissing, refused.ExitCode);
                Assert.Contains($"port {port}", refused.Message, StringComparison.Ordinal);
                Assert.Contains("--port", refused.Remedy, StringComparison.Ordinal);
                return Task.CompletedTask;
            }
        );

    /// <summary>From the command's work to the end by Ctrl-C, which every display without an end of its own takes for a success.</summary>
    [Fact]
    public void The_command_serves_until_it_is_cancelled() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            using CommandContext context = cluster.Open(cluster.Manifest);
            using CancellationTokenSource ctrlC = new();
            int port = TestPorts.Reserve();
            Task<ExitCode> served = ServeCommand.RunAsync(context, port, ctrlC.Token);
            await clock.PassAsync(TimeSpan.FromSeconds(20));
            Assert.False(served.IsCompleted);
            ctrlC.Cancel();
            Assert.Equal(ExitCode.Success, await served);
            // The port is free again.
            using StatusServer next = new(new LivePage(new StatusFeed(context)), context.Report, port);
        });

    /// <summary>If cancellation closed the listener, the server's next wait for a request could race with it and never complete.</summary>
    [Fact]
    public async Task Cancellation_does_not_close_the_listener_while_the_server_dispatches_a_request()
    {
        using CancellationTokenSource end = new();
        using TcpClient browser = new();
        int port = TestPorts.Reserve();
        using TcpListener probe = new(IPAddress.Loopback, port);
        bool listening = false;
        CallbackPage page = new(() =>
        {
            end.Cancel();
            listening = Record.Exception(() => probe.Start()) is SocketException { SocketErrorCode: SocketError.AddressAlreadyInUse };
        });
        using StatusServer server = new(page, Silent, port);
        Task serving = server.RunAsync(end.Token);

        await browser.ConnectAsync(IPAddress.Loopback, port, TestContext.Current.CancellationToken);
        await browser.Client.SendAsync("GET /topology.svg HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n"u8.ToArray());

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => serving);
        Assert.True(listening);
    }

    [Theory]
    [InlineData("--serve cannot be combined with --json", "--serve")]
    [InlineData("--watch cannot be combined with --json", "--watch")]
    [InlineData("--watch and --serve", "--serve", "--watch")]
    [InlineData("--port", "--port", "8080")]
    public void What_does_not_go_together_is_refused(string words, params string[] arguments) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = new(clock, "a", "b", "c");
            await cluster.SetupAsync(InMemoryRun.Manifest);
            DeployException refused = await Assert.ThrowsAsync<DeployException>(() =>
                cluster.RunAsync(StatusCommand.Definition, arguments)
            );
            Assert.Equal(ExitCode.BadUsage, refused.ExitCode);
            Assert.Contains(words, refused.Message + refused.Remedy, StringComparison.Ordinal);
        });

    private static Output.Reporter Silent { get; } = new(json: true);

    /// <summary>Serves a cluster at which nobody has looked yet.</summary>
    private static async Task ServeAsync(Func<HttpClient, StatusFeed, Task> ask)
    {
        using CommandContext context = Example.NewContext(Example.NewSwarm());
        using CancellationTokenSource end = new();
        StatusFeed feed = new(context);
        using StatusServer server = new(new LivePage(feed), Silent, TestPorts.Reserve());
        Task serving = server.RunAsync(end.Token);
        using HttpClient http = new() { BaseAddress = new Uri(server.Address) };
        await ask(http, feed);
        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => serving);
    }

    private sealed class CallbackPage(Action onDrawing) : IPageSource
    {
        public string Drawing(bool stacked)
        {
            onDrawing();
            return "";
        }

        public IAsyncEnumerable<string> EventsAsync(CancellationToken cancel) => throw new NotSupportedException();
    }
}
