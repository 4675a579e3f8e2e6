using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>The services of an application, on a server that asks for the password.</summary>
[Trait("Category", "LocalServer")]
public sealed class ApplicationTests : IClassFixture<Servers>, IDisposable
{
    private const string Password = "HAPostgres:orders:Password";

    private readonly Server _server;
    private readonly ServiceProvider _services;
    private readonly ConfigurationManager _configuration = new()
    {
        ["HAPostgres:orders:Hosts"] = "127.0.0.1",
        ["HAPostgres:orders:RootCertificate"] = "ca.crt",
        ["HAPostgres:orders:MaxWait"] = "00:01:00",
        [Password] = "first",
    };

    public ApplicationTests(Servers servers)
    {
        _server = servers.LeadingServer;
        _server.Sql("ALTER ROLE shop PASSWORD 'first'");
        _server.Sql("DROP OWNED BY shop", "shop");
        string access = _server.Sql("SHOW hba_file"),
            loaded = _server.Sql("SELECT pg_conf_load_time()");
        File.WriteAllText(access, "host all shop all scram-sha-256\n" + File.ReadAllText(access));
        _server.Sql("SELECT pg_reload_conf()");
        _server.Until($"SELECT pg_conf_load_time() > '{loaded}'", "t");
        _services = new ServiceCollection()
            .AddHAPostgres(Servers.Shop, _configuration, npgsql =>
                (npgsql.ConnectionStringBuilder.Port, npgsql.ConnectionStringBuilder.SslMode) = (_server.Port, SslMode.Disable)
            )
            .AddDbContext<Notes>(static (services, options) => options.UseHAPostgres(services).OneOfMany())
            .BuildServiceProvider();
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private DatabaseFacade Database => _services.GetRequiredService<Notes>().Database;

    [Fact]
    public async Task A_password_that_changes_in_the_configuration_is_taken_without_a_restart()
    {
        HAPostgresDataSource shop = _services.GetRequiredService<HAPostgresDataSource>();
        await shop.RunAsync("SELECT 1");

        _server.Sql("ALTER ROLE shop PASSWORD 'second'");
        _configuration[Password] = "second";
        _server.Sql("SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE usename = 'shop'");

        Assert.Equal(2, await shop.RunAsync("SELECT 2"));
    }

    [Fact]
    public async Task A_wrong_password_is_unhealthy()
    {
        _configuration[Password] = "wrong";

        HealthCheckResult result = await _services.GetRequiredService<HAPostgresDataSource>().CheckHealthAsync();

        Assert.Equal(HealthStatus.Unhealthy, result.Status);
        Assert.Contains("password authentication failed", result.Description, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Migrations_run()
    {
        Assert.True(await Database.CanConnectAsync(Cancel));

        await Database.MigrateAsync(Cancel);
        Database.Migrate();

        Assert.Equal("0", _server.Sql("SELECT count(*) FROM migrated", "shop"));
    }

    [Fact]
    public async Task A_migration_that_reaches_no_host_says_so()
    {
        _configuration["HAPostgres:orders:Hosts"] = "127.0.0.2";
        _configuration["HAPostgres:orders:MaxWait"] = "00:00:00";

        Exception told = await Assert.ThrowsAnyAsync<Exception>(() => Database.MigrateAsync(Cancel));

        Assert.IsType<System.Net.Sockets.SocketException>(told.GetBaseException());
    }

    [Fact]
    public async Task EnsureCreated_takes_the_table_of_outcomes_for_none_of_the_application()
    {
        await _services.GetRequiredService<HAPostgresDataSource>().RunAsync("SELECT 1");

        Assert.True(await Database.EnsureCreatedAsync(Cancel));

        Assert.Equal("0", _server.Sql("SELECT count(*) FROM note", "shop"));
        Assert.False(Database.EnsureCreated());
    }

    [Fact]
    public void A_second_database_of_the_same_name_does_not_take_the_place_of_the_first()
    {
        IServiceCollection services = new ServiceCollection().AddHAPostgres(Servers.Shop, _configuration);

        var refused = Assert.Throws<InvalidOperationException>(() =>
            services.AddHAPostgres(Servers.Shop.As(new("report")), _configuration)
        );

        Assert.Contains("role report", refused.Message, StringComparison.Ordinal);
    }

    /// <summary>Not asynchronously, as tests and tools of applications do it.</summary>
    public void Dispose()
    {
        _services.Dispose();
        _configuration.Dispose();
    }

    private sealed class Notes(DbContextOptions<Notes> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.Entity("note").Property<int>("Id");
    }

    [DbContext(typeof(Notes)), Migration("20260101000000_First")]
    private sealed class First : Migration
    {
        protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.Sql("CREATE TABLE migrated (id int)");
    }
}
