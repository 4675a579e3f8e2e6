using System.Net.Http.Json;
using HAPostgres.Testing;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.Extensions.Configuration;
using Npgsql;
using Xunit;

namespace Application.Tests;

public sealed class FailoverTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Each_order_placed_during_a_failover_is_stored_exactly_once()
    {
        using DevCluster cluster = await DevCluster.StartAsync(@"MANIFEST_PATH", cancellationToken: Cancel);
        await using TestDatabase database = await cluster.CreateDatabaseAsync("DATABASE_NAME", Cancel);
        await using WebApplicationFactory<Program> application = new();
        using HttpClient client = application
            .WithWebHostBuilder(host =>
                host.ConfigureAppConfiguration((_, settings) => settings.AddInMemoryCollection(database.Configuration))
            )
            .CreateClient();

        Task failover = cluster.KillLeaderAsync(Cancel);
        List<string>[] placed = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => PlaceOrdersAsync(client, until: failover)));
        await failover;

        await using NpgsqlDataSource source = NpgsqlDataSource.Create(database.GetConnectionString());
        await using NpgsqlCommand query = source.CreateCommand("SELECT array_agg(item) FROM orders");
        string[] stored = (string[])(await query.ExecuteScalarAsync(Cancel))!;
        Assert.Equal(placed.SelectMany(items => items).Order(), stored.Order());
    }

    private static async Task<List<string>> PlaceOrdersAsync(HttpClient client, Task until)
    {
        List<string> items = [];
        do
        {
            items.Add($"tea {Guid.NewGuid()}");
            using HttpResponseMessage response = await client.PostAsJsonAsync("/orders", new { item = items[^1] }, Cancel);
            response.EnsureSuccessStatusCode();
        } while (!until.IsCompleted);
        return items;
    }
}
