using System.Data.Common;
using Dapper;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace HAPostgres.Client.Differential;

/// <summary>The tables of <see cref="Bench"/>.</summary>
internal sealed class Store(DbContextOptions<Store> options) : DbContext(options)
{
    public DbSet<Item> Items => Set<Item>();

    [DbFunction("current_setting", IsBuiltIn = true)]
    public static string Setting(string name) => throw new NotSupportedException($"Only a query can read {name}.");

    public Task<Item> First() => Items.SingleAsync(static i => i.Name == "first");

    public Task<int> Save(string name, int amount = 0)
    {
        Add(new Item { Name = name, Amount = amount });
        return SaveChangesAsync();
    }

    public Task<int> Increment() => Items.ExecuteUpdateAsync(static s => s.SetProperty(static i => i.Amount, static i => i.Amount + 10));

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder.Entity<Item>().ToTable("item").Property<uint>("xmin").IsRowVersion();
        modelBuilder.Entity<Part>().ToTable("part");
        foreach (var property in modelBuilder.Model.GetEntityTypes().SelectMany(static e => e.GetProperties()))
            property.SetColumnName(property.Name.ToLowerInvariant());
    }

    [DbContext(typeof(Store)), Migration("1_Items")]
    private sealed class CreateItems : Migration
    {
        protected override void Up(MigrationBuilder migrationBuilder) =>
            migrationBuilder.Sql("CREATE TABLE item (id serial, name text, amount int); INSERT INTO item VALUES (-1, 'migrated', 0);");
    }

    [DbContext(typeof(Store)), Migration("2_Index")]
    private sealed class CreateIndex : Migration
    {
        protected override void Up(MigrationBuilder migrationBuilder) =>
            migrationBuilder.Sql("CREATE INDEX CONCURRENTLY IF NOT EXISTS item_name ON item (name);", suppressTransaction: true);
    }
}

internal sealed class Item
{
    public int Id { get; set; }

    public required string Name { get; set; }

    public int Amount { get; set; }

    public List<Part> Parts { get; } = [];
}

internal sealed class Part
{
    public int Id { get; set; }

    public int ItemId { get; set; }

    public required string Name { get; set; }
}

internal enum Mood
{
    Calm,
    Glad,
}

/// <summary>A scenario creates its PostgreSQL type.</summary>
internal enum Size
{
    Small,
}

internal static class StoreAccess
{
    public const string InsertRow = "INSERT INTO item (name) VALUES ('new')";

    public static Task<int> Insert(this DbConnection connection, string name = "new") =>
        connection.ExecuteAsync("INSERT INTO item (name) VALUES (@name)", new { name });

    public static Store Store(this Application app) => new(app.Options<Store>().Options);

    /// <summary>Code that uses one context.</summary>
    public static Func<Application, Task> WithStore(Func<Application, Store, Task> code) =>
        async app =>
        {
            await using Store store = app.Store();
            await code(app, store);
        };

    /// <summary>Code that uses one context and only synchronous methods.</summary>
    public static Func<Application, Task> WithStoreSync(Action<Application, Store> code) =>
        Scenario.Sync(app =>
        {
            using Store store = app.Store();
            code(app, store);
        });

    /// <summary>Application code that continues after an error.</summary>
    public static async Task Ignore<TException>(Func<Task> optional)
        where TException : Exception
    {
        try
        {
            await optional();
        }
        catch (TException)
        {
            // The scenario observes what the following statements do.
        }
    }
}
