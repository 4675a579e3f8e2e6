using Microsoft.AspNetCore.Builder;

namespace HAPostgres.Cluster.Work.Web;

/// <summary>Sends concurrent requests of different tenants to a <see cref="NotesApplication"/>, and counts the outcomes.</summary>
internal sealed class Visitors(WebApplication application, ConnectionGate gate, Endpoints usual) : IAsyncDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false })
    {
        BaseAddress = new(application.Urls.Single()),
        Timeout = Comparison.Bound,
    };

    /// <param name="fault">Runs while every request has an open connection.</param>
    public Task<string> Read(int tenants, Func<Task>? fault = null) => Together(tenants, tenant => Find(usual, tenant), fault);

    public Task<string> ReadThrough(Endpoints endpoints, int tenants) => Together(tenants, tenant => Find(endpoints, tenant), null);

    /// <summary>Each tenant stores a note, and must then find it once.</summary>
    /// <param name="fault">Runs while every request has an open connection.</param>
    public Task<string> Write(int tenants, Func<Task> fault)
    {
        string text = $"{Guid.NewGuid()}";
        return Together(tenants, StoreAndFind, fault);

        async Task<string> StoreAndFind(int tenant)
        {
            using HttpResponseMessage response = await Send(HttpMethod.Post, usual, tenant, $"?body={tenant}:{text}");
            return response.IsSuccessStatusCode ? await Find(usual, tenant, text) : await response.Content.ReadAsStringAsync();
        }
    }

    public Task<string> ReadWithoutTenant(int requests) => Together(requests, _ => Find(usual, null), null);

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await application.DisposeAsync();
    }

    private async Task<string> Together(int tenants, Func<int, Task<string>> visit, Func<Task>? fault)
    {
        Task full = gate.Hold(tenants);
        Task<string>[] visits = [.. Enumerable.Range(1, tenants).Select(visit)];
        // A request that cannot open a connection ends without reaching the gate.
        if (await Task.WhenAny([full, .. visits]) == full && fault is not null)
            await fault();
        gate.Release();
        return string.Join(", ", (await Task.WhenAll(visits)).CountBy(static o => o).Select(static c => $"{c.Value} {c.Key}").Order());
    }

    private async Task<string> Find(Endpoints endpoints, int? tenant, string text = "first")
    {
        using HttpResponseMessage response = await Send(HttpMethod.Get, endpoints, tenant);
        if (!response.IsSuccessStatusCode)
            return await response.Content.ReadAsStringAsync();
        Note[] notes = (await response.Content.ReadFromJsonAsync<Note[]>())!;
        if (notes.Any(n => !n.Body.StartsWith($"{tenant}:", StringComparison.Ordinal)))
            return "another tenant's rows";
        return notes.Count(n => n.Body == $"{tenant}:{text}") == 1 ? "own rows" : "missing or repeated rows";
    }

    private async Task<HttpResponseMessage> Send(HttpMethod method, Endpoints endpoints, int? tenant, string query = "")
    {
        using HttpRequestMessage request = new(method, $"/{endpoints}/notes{query}");
        if (tenant is not null)
            request.Headers.Add(NotesApplication.TenantHeader, $"{tenant}");
        return await _http.SendAsync(request);
    }
}
