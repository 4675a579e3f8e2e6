using System.Net;
using System.Net.Sockets;
using Xunit;

namespace HAPostgres.Build;

/// <summary>The application of <c>dotnet new hapg-app</c>, built from the packages and run against a real server.</summary>
[Trait("Category", "Build")]
[Collection(typeof(PackedProjects))]
public sealed class TemplateApplicationTests(PackedProjects packed) : IDisposable
{
    private const int Requests = 30;

    /// <summary>A DNS label has at most 63 characters, so the resolver rejects this name without sending a query.</summary>
    private static readonly string s_unresolvable = $"{new string('x', 64)}.invalid";

    private readonly ThrowAwayFolder _folder = packed.Folder;
    private readonly LocalPostgres _postgres = new();

    [LongFact]
    public async Task All_requests_succeed_while_a_host_is_down_or_its_name_does_not_resolve()
    {
        Assert.Throws<SocketException>(static () => Dns.GetHostAddresses(s_unresolvable));
        string project = Create("requests");
        Build(project);

        await ServeRequests(project, $"127.0.0.1:{TestPorts.Reserve()}");
        await ServeRequests(project, $"{s_unresolvable}:{_postgres.Port}");

        Assert.Equal($"{2 * Requests}|{2 * Requests}", _postgres.Sql("SELECT count(*), count(DISTINCT item) FROM orders"));
    }

    private string Create(string folder)
    {
        _folder.Write($"{folder}/deploy/cluster.hapg.json", ThrowAwayFolder.Shop);
        packed.New("hapg-app", "--output", $"{folder}/shop");
        return $"{folder}/shop";
    }

    private void Build(string project) =>
        _folder.Run("build", project, "-warnaserror", $"-p:RestoreAdditionalProjectSources={_folder.PathOf("feed")}").Succeeded();

    /// <summary>The requests are concurrent, so the application has to open further connections after its start.</summary>
    private async Task ServeRequests(string project, string failedHost)
    {
        CancellationToken cancel = TestContext.Current.CancellationToken;
        using WebProcess application = new(
            _folder.PathOf($"{project}/bin/Debug/net11.0/shop.dll"),
            $"--HAPostgres:orders:ConnectionString={_postgres.ConnectionString(failedHost)}"
        );
        using HttpClient client = await application.ConnectAsync(cancel);

        await Task.WhenAll(Enumerable.Range(0, Requests).Select(i => StoreAndRead($"{failedHost} {i}")));
        // The health check has a short timeout, so it must not compete with the first requests. Each check starts at the next host.
        for (int host = 0; host < 3; host++)
            Assert.Equal("Healthy", await Body(client.GetAsync("/health", cancel)));

        async Task StoreAndRead(string item)
        {
            string id = await Body(client.PostAsJsonAsync("/orders", new { item }, cancel));
            Assert.Equal($$"""{"item":"{{item}}"}""", await Body(client.GetAsync($"/orders/{id}", cancel)));
        }

        async Task<string> Body(Task<HttpResponseMessage> request)
        {
            using HttpResponseMessage response = await request;
            Assert.True(response.IsSuccessStatusCode, $"{response.StatusCode} without {failedHost}:\n{application.Output}");
            return await response.Content.ReadAsStringAsync(cancel);
        }
    }

    public void Dispose() => _postgres.Dispose();
}
