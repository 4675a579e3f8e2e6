using System.Data;
using System.Data.Common;
using Acme;
using HAPostgres.Client;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Npgsql;

HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
builder.Logging.ClearProviders();
builder.AddHAPostgres(Orders.Databases.Shop, static npgsql => npgsql.ConnectionStringBuilder.ApplicationName = "released");
builder.Services.AddDbContext<Shop>(static (services, options) => options.UseHAPostgres(services));
using IHost host = builder.Build();
HAPostgresDataSource shop = host.Services.GetRequiredService<HAPostgresDataSource>();

await shop.RunAsync(
    static async (connection, cancel) =>
    {
        await new NpgsqlCommand("CREATE TABLE items (\"Id\" serial PRIMARY KEY, \"Name\" text)", connection).ExecuteNonQueryAsync(cancel);
        await Insert("run", connection).ExecuteNonQueryAsync(cancel);
    }
);
Console.WriteLine(await shop.RunAsync(static (connection, cancel) => Insert("run-result", connection).ExecuteNonQueryAsync(cancel)));
using (var connection = (NpgsqlConnection)shop.Pool.CreateConnection())
{
    connection.Open();
    Insert("cast", connection).ExecuteNonQuery();
}
await using (NpgsqlConnection connection = await shop.Leader.OpenConnectionAsync())
    await Insert("open", connection).ExecuteNonQueryAsync();
await using (DbCommand command = shop.Pool.CreateCommand("INSERT INTO items (\"Name\") VALUES ('command')"))
    await command.ExecuteNonQueryAsync();
using (var connection = (NpgsqlConnection)host.Services.GetRequiredKeyedService<DbDataSource>("shop").OpenConnection())
    Insert("service", connection).ExecuteNonQuery();

await using (AsyncServiceScope scope = host.Services.CreateAsyncScope())
{
    Shop context = scope.ServiceProvider.GetRequiredService<Shop>();
    context.Items.Add(new() { Name = "save" });
    context.SaveChanges();
    Console.WriteLine(
        await context.RunAsync(cancel =>
        {
            context.Items.AddRange(new Item { Name = "unit" }, new Item { Name = "old" }, new Item { Name = "deleted" });
            return context.SaveChangesAsync(cancel);
        })
    );
    await context.Items.Where(i => i.Name == "old").ExecuteUpdateAsync(set => set.SetProperty(i => i.Name, "updated"));
    await context.Items.Where(i => i.Name == "deleted").ExecuteDeleteAsync();
}

await shop.RunAsync(IsolationLevel.Serializable, static (connection, _, cancel) =>
    Insert("isolated", connection).ExecuteNonQueryAsync(cancel)
);
using (NpgsqlConnection connection = shop.Pool.OpenConnection())
    Insert("sync", connection).ExecuteNonQuery();
await using (NpgsqlConnection connection = await host.Services.GetRequiredService<NpgsqlDataSource>().OpenConnectionAsync())
    await Insert("npgsql", connection).ExecuteNonQueryAsync();
await shop.ReloadTypesAsync();

HAPostgresOptions options = new()
{
    ConnectionString = builder.Configuration["HAPostgres:orders:ConnectionString"],
    MaxWait = TimeSpan.FromSeconds(30),
};
await using HAPostgresDataSource direct = new(Orders.Databases.Shop, options);
DbContextOptionsBuilder<Shop> ofDirect = new();
ofDirect.UseHAPostgres(direct, static npgsql => npgsql.CommandTimeout(60));
await using (Shop context = new(ofDirect.Options))
{
    List<string> names = await context.ReadAsync(IsolationLevel.RepeatableRead, cancel =>
        context.Items.OrderBy(i => i.Id).Select(i => i.Name).ToListAsync(cancel)
    );
    Console.WriteLine(string.Join(',', names));
}

Console.WriteLine(
    await shop.ReadAsync(static (connection, cancel) => new NpgsqlCommand("SHOW application_name", connection).ExecuteScalarAsync(cancel))
);
Console.WriteLine((await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status);
Console.WriteLine($"{shop.Database.Name} {Orders.Members.B.Name} {Orders.Endpoints.Pool.ConnectionString("shop", "shop", "x", "ca.crt")}");

static NpgsqlCommand Insert(string name, NpgsqlConnection connection) => new($"INSERT INTO items (\"Name\") VALUES ('{name}')", connection);

internal sealed class Shop(DbContextOptions<Shop> options) : DbContext(options)
{
    public DbSet<Item> Items => Set<Item>();

    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.Entity<Item>().ToTable("items");
}

internal sealed class Item
{
    public int Id { get; set; }
    public required string Name { get; set; }
}
