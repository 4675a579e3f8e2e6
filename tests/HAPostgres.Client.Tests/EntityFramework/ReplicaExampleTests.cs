using System.Text.RegularExpressions;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;

namespace HAPostgres.Client.EntityFramework;

/// <summary>Runs the example in the section "Read from the replicas" of docs/entity-framework.md.</summary>
[Trait("Category", "LocalServer"), Collection(nameof(StoreTests))]
public sealed partial class ReplicaExampleTests : StoreTests
{
    private readonly Relay _replicas;
    private readonly IHost _host;

    public ReplicaExampleTests(Servers servers)
        : base(servers)
    {
        _replicas = new() { Leader = servers.Replica.Port };
        Sql("""CREATE TABLE "Orders" ("Id" serial PRIMARY KEY); ALTER TABLE "Orders" OWNER TO shop""");
        HostApplicationBuilder builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["HAPostgres:orders:Hosts"] = "127.0.0.1,127.0.0.1";
        builder.Configuration["HAPostgres:orders:PoolPort"] = $"{LeaderPort}";
        builder.Configuration["HAPostgres:orders:ReplicasPort"] = $"{_replicas.Port}";
        builder.Configuration["HAPostgres:orders:RootCertificate"] = "unused";
        builder.AddHAPostgres(Servers.Shop, static npgsql => npgsql.ConnectionStringBuilder.SslMode = SslMode.Disable);
        builder.Services.AddDbContextFactory<ShopContext>(static (services, options) => options.UseHAPostgres(services).OneOfMany());
        builder.Services.AddScoped<OrderReport>();
        AddReplicas(builder);
        _host = builder.Build();
    }

    [Fact]
    public void The_page_shows_the_code_of_these_tests()
    {
        string section = Resource("entity-framework.md").Split("## Read from the replicas")[1].Split("\n## ")[0];
        string[] blocks = [.. section.Split("```csharp").Skip(1).Select(static block => Blanks().Replace(block.Split("```")[0], ""))];

        Assert.Equal(2, blocks.Length);
        Assert.All(blocks, block =>
            Assert.Contains(block, Blanks().Replace(Resource("ReplicaExampleTests.cs"), ""), StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task One_context_writes_to_the_leader_and_the_other_reads_from_a_replica()
    {
        await using AsyncServiceScope scope = _host.Services.CreateAsyncScope();
        var leader = scope.ServiceProvider.GetRequiredService<ShopContext>();
        var replica = scope.ServiceProvider.GetRequiredKeyedService<ShopContext>("replicas");

        await leader.Add(new Purchase()).Context.SaveChangesAsync(Cancel);
        WaitForReplica();

        Assert.Equal(1, await CountAsync());
        var error = await Assert.ThrowsAsync<DbUpdateException>(() => replica.Add(new Purchase()).Context.SaveChangesAsync(Cancel));
        Assert.Equal(PostgresErrorCodes.ReadOnlySqlTransaction, ((PostgresException)error.InnerException!).SqlState);
    }

    [Fact]
    public async Task Concurrent_queries_are_retried_if_their_sessions_end()
    {
        WaitForReplica();
        IServiceScope[] scopes = [.. Enumerable.Range(0, 10).Select(_ => _host.Services.CreateScope())];
        Task<int[]> CountAllAsync() =>
            Task.WhenAll(scopes.Select(static scope => scope.ServiceProvider.GetRequiredService<OrderReport>().CountAsync(Cancel)));
        await CountAllAsync();

        _replicas.Leader = _replicas.Leader;

        Assert.Equal(new int[scopes.Length], await CountAllAsync());
    }

    // csharpier-ignore
    private static void AddReplicas(HostApplicationBuilder builder)
    {
        builder.Services.AddKeyedScoped("replicas", (services, _) => new ShopContext(
            new DbContextOptionsBuilder<ShopContext>()
                .UseNpgsql(services.GetRequiredService<HAPostgresDataSource>().Replicas, npgsql => npgsql.EnableRetryOnFailure())
                .UseApplicationServiceProvider(services)
                .Options));
    }

    private async Task<int> CountAsync()
    {
        await using AsyncServiceScope scope = _host.Services.CreateAsyncScope();
        return await scope.ServiceProvider.GetRequiredService<OrderReport>().CountAsync(Cancel);
    }

    private static string Resource(string name)
    {
        using StreamReader text = new(typeof(ReplicaExampleTests).Assembly.GetManifestResourceStream(name)!);
        return text.ReadToEnd();
    }

    [GeneratedRegex(@"\s")]
    private static partial Regex Blanks();

    public override void Dispose()
    {
        _host.Dispose();
        _replicas.Dispose();
        base.Dispose();
    }

    private sealed class OrderReport([FromKeyedServices("replicas")] ShopContext context)
    {
        public Task<int> CountAsync(CancellationToken cancel) => context.Orders.CountAsync(cancel);
    }

    private sealed class Purchase
    {
        public int Id { get; set; }
    }

    private sealed class ShopContext(DbContextOptions<ShopContext> options) : DbContext(options)
    {
        public DbSet<Purchase> Orders => Set<Purchase>();
    }
}
