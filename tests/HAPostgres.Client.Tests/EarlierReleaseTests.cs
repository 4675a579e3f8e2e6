using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>BinaryCompatibilityTests runs the applications of those releases.</summary>
public sealed class EarlierReleaseTests
{
    private static readonly ConfigurationManager s_configuration = new() { ["HAPostgres:orders:ConnectionString"] = "Host=127.0.0.1" };

    [Theory]
    [InlineData("\"patroni\": {}")]
    [InlineData("\"patroni\": { \"image\": \"example.org/patroni:1-pg17\" }")]
    [InlineData("\"postgres\": { \"parameters\": { \"compute_query_id\": \"off\" } }")]
    [InlineData("\"postgres\": { \"parameters\": { \"shared_preload_libraries\": \"auto_explain\" } }")]
    [InlineData("\"postgres\": { \"parameters\": { \"shared_preload_libraries\": \"pg_stat_statements\" } }")]
    public void A_current_topology_is_not_taken_for_an_earlier_one(string setting)
    {
        string manifest = $$"""{ "name": "orders", "hosts": ["a"], "images": { "tag": "1" }, {{setting}} }""";

        Assert.False(EarlierRelease.HasCompiled(ManifestCompiler.Compile(new("cluster.hapg.json", manifest)).Topology!));
    }

    [Fact]
    public void An_application_of_aade93c3_gets_the_data_source_without_a_host()
    {
        ClusterTopology cluster = Servers.Shop.Cluster;
        cluster = cluster with { HAProxy = cluster.HAProxy with { Image = "127.0.0.1:1/hapostgres/haproxy:1377d98b822b" } };

        using var services = new ServiceCollection()
            .AddHAPostgres(Servers.Shop with { Cluster = cluster }, s_configuration)
            .BuildServiceProvider();

        Assert.Same(services.GetRequiredService<HAPostgresDataSource>().Pool.DataSource, services.GetService<NpgsqlDataSource>());
    }

    [Fact]
    public async Task A_missing_data_source_fails_at_startup_with_the_line_to_add()
    {
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync(static _ => { }));

        Assert.EndsWith(
            "services.AddSingleton(s => s.GetRequiredService<HAPostgresDataSource>().Pool.DataSource);",
            error.Message,
            StringComparison.Ordinal
        );
        await StartAsync(static services => services.AddSingleton(s => s.GetRequiredService<HAPostgresDataSource>().Pool.DataSource));

        static async Task StartAsync(Action<IServiceCollection> add)
        {
            using IHost host = new HostBuilder()
                .ConfigureServices(s => add(s.AddHAPostgres(Servers.Shop, s_configuration).AddSingleton<Reports>()))
                .Build();
            await host.StartAsync(TestContext.Current.CancellationToken);
            Assert.NotNull(host.Services.GetRequiredService<Reports>().Source);
        }
    }

    private sealed record Reports(NpgsqlDataSource Source);
}
