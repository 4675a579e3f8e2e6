using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Npgsql;

namespace HAPostgres.Client.Differential;

/// <summary>A connection string and the application's own services mean what they mean with plain Npgsql.</summary>
[Trait("Category", "LocalServer")]
public sealed class ConfigurationTests : IClassFixture<Servers>
{
    private const string Other = "Host=127.0.0.1;Port=1;Database=other";

    private static readonly ClusterDatabase s_shop = Servers.Shop with
    {
        Cluster = ManifestCompiler
            .Compile(
                new(
                    "cluster.hapg.json",
                    """{ "name": "orders", "hosts": ["a", "b", "c"], "postgres": { "databases": ["shop", "billing"] } }"""
                )
            )
            .Topology!,
    };

    private readonly Servers _servers;

    public ConfigurationTests(Servers servers)
    {
        _servers = servers;
        Sql("SET ROLE shop; DROP SCHEMA public CASCADE; CREATE SCHEMA public; CREATE TABLE item (id serial, name text, amount int)");
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("Host={socket};Port={port}")]
    [InlineData("Host={socket},127.0.0.1;Port={port}")]
    [InlineData("Pooling=false")]
    [InlineData("Maximum Pool Size=1;Minimum Pool Size=1")]
    [InlineData("Max Auto Prepare=2;Auto Prepare Min Usages=1;No Reset On Close=true")]
    [InlineData("Server Compatibility Mode=NoTypeLoading;Enlist=false;Keepalive=1")]
    [InlineData("Command Timeout=0;Timeout=0;Cancellation Timeout=-1;Search Path=public;Client Encoding=SQL_ASCII")]
    [InlineData("Options=-c default_transaction_isolation=serializable -c client_min_messages=error")]
    [InlineData("Host=127.0.0.1:{replica},127.0.0.1:{port};Target Session Attributes=primary")]
    [InlineData("Target Session Attributes=primary")]
    [InlineData("Minimum Pool Size=5;Maximum Pool Size=2")]
    [InlineData("Unknown=1")]
    public async Task A_connection_string_works_or_fails_at_startup_as_with_Npgsql(string settings)
    {
        using IHost host = Builder(settings).Build();
        Exception? rejection = Record.Exception(() => NpgsqlDataSource.Create(Text(settings)).Dispose());

        Assert.Equal(rejection?.Message, (await Record.ExceptionAsync(() => host.StartAsync(Cancel)))?.Message);
        if (rejection is not null)
            return;
        var shop = host.Services.GetRequiredService<HAPostgresDataSource>();
        await using Store store = StoreOf(shop);
        foreach (Loss loss in new[] { Loss.None, Loss.Answer, Loss.Request, Loss.None })
        {
            _servers.Lose(loss);
            await shop.RunAsync(StoreAccess.InsertRow);
            _servers.Lose(loss);
            await store.Save("saved");
            await store.RunAsync(_ => store.Save("unit"), Cancel);
        }

        Assert.Equal((12, 12), (await store.Increment(), await store.Items.CountAsync(Cancel)));
    }

    [Fact]
    public async Task An_explicit_database_of_the_manifest_is_not_replaced()
    {
        Sql("CREATE DATABASE billing OWNER shop");
        using IHost host = Builder("Database=billing").Build();

        Assert.Equal("billing", await host.Services.GetRequiredService<HAPostgresDataSource>().RunAsync("SELECT current_database()"));
    }

    [Fact]
    public async Task One_explicit_database_for_two_registrations_fails_at_startup()
    {
        HostApplicationBuilder builder = Builder("");
        builder.AddHAPostgres(s_shop with { Name = "billing" });
        using IHost host = builder.Build();

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync(Cancel));
        builder.Configuration["HAPostgres:orders:Databases:billing:ConnectionString"] = Text("Database=billing");
        await host.StartAsync(Cancel);

        Assert.Contains("Set HAPostgres:orders:Databases:<database>:ConnectionString", error.Message, StringComparison.Ordinal);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_later_data_source_of_the_application_is_used(bool hasHost)
    {
        using var other = NpgsqlDataSource.Create(Other);

        IServiceProvider services = Build(hasHost, services => services.TryAddSingleton(other));

        Assert.Same(other, services.GetRequiredService<NpgsqlDataSource>());
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_context_without_a_connection_string_does_not_reach_the_cluster(bool hasHost)
    {
        IServiceProvider services = Build(hasHost, static s => s.AddDbContext<Store>(static o => o.UseNpgsql((string?)null).OneOfMany()));

        await Assert.ThrowsAsync<InvalidOperationException>(() => services.GetRequiredService<Store>().Save("new"));

        Assert.Equal("0", Sql("SELECT count(*) FROM item"));
    }

    [Fact]
    public async Task A_context_can_ask_for_the_registered_data_source()
    {
        IServiceProvider services = Build(hasHost: true, static s =>
            s.AddDbContext<Store>(static (p, o) => o.UseNpgsql(p.GetService<NpgsqlDataSource>()!).OneOfMany())
        );

        await services.GetRequiredService<Store>().Save("new");

        Assert.Equal("1", Sql("SELECT count(*) FROM item"));
    }

    [Theory]
    [InlineData("Database=missing", "database \"missing\" does not exist")]
    [InlineData("Host=127.0.0.1:1,127.0.0.1:{port};Username=nobody", "role \"nobody\" does not exist")]
    [InlineData("SSL Mode=Require", "SSL")]
    public async Task A_rejected_connection_is_unhealthy(string settings, string reason)
    {
        using IHost host = Builder(settings).Build();

        HealthCheckResult result = await host.Services.GetRequiredService<HAPostgresDataSource>().CheckHealthAsync();

        Assert.Equal(HealthStatus.Unhealthy, result.Status);
        Assert.Contains(reason, result.Description, StringComparison.Ordinal);
    }

    [LongTheory]
    [InlineData(4, 60, null, "1"), InlineData(4, 0, null, "1"), InlineData(4, 3, 60, "1")]
    [InlineData(60, 3, null, "0"), InlineData(60, 60, 3, "0")]
    public async Task A_slow_commit_has_the_command_timeout_and_runs_once(int seconds, int timeout, int? ofContext, string rows)
    {
        Sql(
            $"""
            CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep({seconds}); RETURN NULL; END';
            CREATE CONSTRAINT TRIGGER slow AFTER INSERT ON item INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION slow()
            """
        );
        await using HAPostgresDataSource shop = new(
            s_shop,
            new() { ConnectionString = Text($"Command Timeout={timeout}"), MaxWait = TimeSpan.FromSeconds(3) }
        );
        await using Store store = StoreOf(shop);
        store.Database.SetCommandTimeout(ofContext);

        Exception? error = await Record.ExceptionAsync(() => ofContext is null ? shop.RunAsync(StoreAccess.InsertRow) : store.Save("new"));

        Assert.Equal(rows == "0" ? typeof(TimeoutException) : null, error?.GetBaseException().GetType());
        Assert.Equal($"{rows}|1", Sql("SELECT count(*), (SELECT last_value FROM item_id_seq) FROM item"));
    }

    private static Store StoreOf(HAPostgresDataSource shop) =>
        new((DbContextOptions<Store>)new DbContextOptionsBuilder<Store>().UseHAPostgres(shop).OneOfMany().Options);

    private string Sql(string statement) => _servers.LeadingServer.Sql(statement, "shop");

    private string Text(string settings) =>
        $"Host=127.0.0.1;Port={_servers.Hosts[0].Port};Username=shop;Database=shop;SSL Mode=Disable{Servers.LongTimeouts};{settings}"
            .Replace("{socket}", _servers.LeadingServer.Folder, StringComparison.Ordinal)
            .Replace("{port}", $"{_servers.LeadingServer.Port}", StringComparison.Ordinal)
            .Replace("{replica}", $"{_servers.Replica.Port}", StringComparison.Ordinal);

    private HostApplicationBuilder Builder(string settings)
    {
        HostApplicationBuilder builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["HAPostgres:orders:ConnectionString"] = Text(settings);
        builder.AddHAPostgres(s_shop);
        return builder;
    }

    private IServiceProvider Build(bool hasHost, Action<IServiceCollection> add)
    {
        HostApplicationBuilder builder = Builder("");
        IServiceCollection services = hasHost ? builder.Services : new ServiceCollection().AddHAPostgres(s_shop, builder.Configuration);
        add(services);
        return hasHost ? builder.Build().Services : services.BuildServiceProvider();
    }
}
