using System.Diagnostics;
using HAPostgres.Client;
using HAPostgres.Runtime;
using HAPostgres.Testing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Xunit;

namespace Application.Tests;

public sealed class FixtureScenarios(ITestOutputHelper output)
{
    private const string Manifest = "deploy/cluster.hapg.json";
    private const string Count = "SELECT count(*) FROM products WHERE name = 'TEA'";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task No_swarm_is_initialized_without_permission()
    {
        var error = await Assert.ThrowsAsync<DeployException>(() => DevCluster.StartAsync(Manifest, cancellationToken: Cancel));

        Assert.Contains(nameof(DevClusterOptions.InitializeSwarm), error.Message);
    }

    [Fact]
    public async Task A_fresh_database_has_what_is_declared_and_nothing_else()
    {
        using DevCluster cluster = await Start();
        await using TestDatabase first = await cluster.CreateDatabaseAsync("shop", Cancel);
        await Query(first.GetConnectionString(), "DELETE FROM products");
        await Query($"{first.GetConnectionString()};Database=shop", "DELETE FROM products");
        await using TestDatabase billing = await cluster.CreateDatabaseAsync("billing", Cancel);
        await using TestDatabase second = await cluster.CreateDatabaseAsync("shop", Cancel);
        IConfiguration configuration = new ConfigurationBuilder()
            .AddCommandLine(["--HAPostgres:orders:Databases:shop:ConnectionString=Host=127.0.0.1;Port=1"])
            .AddInMemoryCollection(second.Configuration)
            .Build();
        await using ServiceProvider services = new ServiceCollection()
            .AddHAPostgres(Orders.Databases.Shop, configuration)
            .BuildServiceProvider();
        var source = services.GetRequiredService<HAPostgresDataSource>();

        Assert.Equal(1L, await source.Replicas.CreateCommand($"{Count} AND pg_is_in_recovery()").ExecuteScalarAsync(Cancel));
        Assert.Equal(second.Name, await source.Leader.CreateCommand("SELECT current_database()").ExecuteScalarAsync(Cancel));
        Assert.Equal(1L, await Query(second.GetConnectionString("reports"), Count));
        Assert.Equal(
            false,
            await Query(second.GetConnectionString(), "SELECT has_database_privilege('billing', current_database(), 'CONNECT')")
        );
        Assert.Equal("1", await Query(billing.GetConnectionString(), "SELECT 'a=>1'::hstore -> 'a'"));
        await second.DisposeAsync();
        Assert.Null(await Query(first.GetConnectionString(), $"SELECT 1 FROM pg_database WHERE datname = '{second.Name}'"));
        await Assert.ThrowsAsync<ArgumentException>(() => cluster.CreateDatabaseAsync("shpo", Cancel));
    }

    [Fact]
    public async Task Concurrent_calls_change_the_leader_one_at_a_time()
    {
        using DevCluster cluster = await Start();
        Task<LeaderChange[]> changes = Task.WhenAll(
            cluster.KillLeaderAsync(Cancel),
            cluster.SwitchoverAsync(Cancel),
            cluster.KillLeaderAsync(Cancel)
        );
        await using TestDatabase database = await cluster.CreateDatabaseAsync("shop", Cancel);

        Assert.All(await changes, change => Assert.NotEqual(change.From, change.To));
        Assert.Equal("00000004", await Query(database.GetConnectionString(), "SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)"));
    }

    [Fact]
    public async Task An_edited_SQL_file_replaces_the_template()
    {
        await File.AppendAllTextAsync(
            $"{Environment.GetEnvironmentVariable("HOME")}/deploy/shop.sql",
            "INSERT INTO sales.products VALUES ('tea');",
            Cancel
        );
        using DevCluster cluster = await Start();
        await using TestDatabase database = await cluster.CreateDatabaseAsync("shop", Cancel);

        Assert.Equal(2L, await Query(database.GetConnectionString(), Count));
        // One template for shop and one for billing.
        Assert.Equal(
            2L,
            await Query(
                database.GetConnectionString(),
                "SELECT count(*) FROM pg_database WHERE datdba = 'shop'::regrole AND NOT datallowconn"
            )
        );
    }

    [Fact]
    public async Task Two_hundred_databases_do_not_exhaust_the_pooler()
    {
        Stopwatch clock = Stopwatch.StartNew();
        using DevCluster cluster = await Start();
        TimeSpan start = clock.Elapsed;
        List<double> times = [];
        while (times.Count < 200)
        {
            clock.Restart();
            await using TestDatabase database = await cluster.CreateDatabaseAsync("shop", Cancel);
            Assert.Equal(database.Name, await Query(database.GetConnectionString(), "SELECT current_database()"));
            times.Add(clock.Elapsed.TotalSeconds);
        }
        output.WriteLine(
            $"reuse {start.TotalSeconds:0.0} s; fresh database and first query: "
                + $"median {times.Order().ElementAt(100):0.00} s, maximum {times.Max():0.00} s"
        );
    }

    private static Task<DevCluster> Start() => DevCluster.StartAsync(Manifest, new() { InitializeSwarm = true }, Cancel);

    private static async Task<object?> Query(string connectionString, string sql)
    {
        await using NpgsqlDataSource source = NpgsqlDataSource.Create(connectionString);
        await using NpgsqlCommand command = source.CreateCommand(sql);
        return await command.ExecuteScalarAsync(Cancel);
    }
}
