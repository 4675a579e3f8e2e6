using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;

namespace HAPostgres.Client;

public sealed class LibraryDataSourceTests
{
    private static readonly ConfigurationManager s_configuration = new() { ["HAPostgres:orders:ConnectionString"] = "Host=127.0.0.1" };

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
