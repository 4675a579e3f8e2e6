using HAPostgres.Client;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Npgsql;

namespace HAPostgres.Load;

/// <summary>Compares EF Core on the client with plain EF Core, with the settings of transaction pooling and two hosts.</summary>
internal static class Contexts
{
    private const int Rows = 5000;

    /// <summary>With plain EF Core, <c>RunAsync</c> is replaced by an explicit transaction.</summary>
    public static async Task RunAsync()
    {
        using Servers servers = new();
        servers.LeadingServer.Sql(
            $"""
            SET ROLE shop; CREATE TABLE "Orders" ("Id" serial PRIMARY KEY, "Item" text, "Amount" int, "At" timestamptz);
            INSERT INTO "Orders" ("Item", "Amount", "At") SELECT 'tea', 1, now() FROM generate_series(1, {Rows})
            """,
            "shop"
        );
        await using HAPostgresDataSource shop = servers.ConnectByManifest(PoolMode.Transaction, hosts: "127.0.0.1,127.0.0.1");
        await using var source = NpgsqlDataSource.Create(shop.Pool.ConnectionString);
        DbContextOptions plain = new DbContextOptionsBuilder().UseNpgsql(source).Options,
            retrying =
                new DbContextOptionsBuilder()
                    .UseNpgsql(source, static n => n.EnableRetryOnFailure())
                    .AddInterceptors(new Commands(), new Connections())
                    .Options,
            client = new DbContextOptionsBuilder().UseHAPostgres(shop).Options;

        foreach (int tracked in new[] { 0, Rows })
        {
            await CompareAsync("query of one row", tracked, QueryAsync, QueryAsync);
            await CompareAsync("SaveChanges of one row", tracked, SaveAsync, SaveAsync);
            await CompareAsync("transaction with one row", tracked, TransactAsync, static c => c.RunAsync(_ => SaveAsync(c)));
        }

        async Task CompareAsync(string name, int tracked, Func<Shop, Task> plainWork, Func<Shop, Task> clientWork)
        {
            (string, Func<Task<double>> Measure)[] ways =
            [
                ("UseNpgsql", Measure(servers, plain, tracked, plainWork)),
                (
                    "UseNpgsql with retries, transactions and empty interceptors",
                    Measure(servers, retrying, tracked, c => ControlAsync(c, plainWork))
                ),
                ("UseHAPostgres", Measure(servers, client, tracked, clientWork)),
            ];
            // The first rounds include compilation.
            for (int round = 0; round < 3 * ways.Length; round++)
                await ways[round % ways.Length].Measure();
            await Comparison.RunAsync($"{name} per CPU second, {tracked} tracked entities", ways, runs: 11);
        }
    }

    /// <summary>Without tracked entities, each operation has a new context, as in a web request.</summary>
    private static Func<Task<double>> Measure(Servers servers, DbContextOptions options, int tracked, Func<Shop, Task> work)
    {
        Shop[] kept = [.. Enumerable.Range(0, Units.Writers).Select(_ => new Shop(options))];
        foreach (Shop context in kept)
            context.Orders.Where(o => o.Id <= tracked).Load();
        async Task OnceAsync(int writer)
        {
            await using Shop? created = tracked == 0 ? new(options) : null;
            await work(created ?? kept[writer]);
        }
        return () => Units.RateAsync(servers, OnceAsync, TimeSpan.FromSeconds(1));
    }

    /// <summary>Shows the cost of the EF Core features that the client needs.</summary>
    private static Task ControlAsync(Shop context, Func<Shop, Task> work)
    {
        context.Database.AutoTransactionBehavior = AutoTransactionBehavior.Always;
        return work == TransactAsync ? context.Database.CreateExecutionStrategy().ExecuteAsync(() => work(context)) : work(context);
    }

    private static Task QueryAsync(Shop context) => context.Orders.FirstAsync(static o => o.Id == 1);

    private static async Task SaveAsync(Shop context)
    {
        var entry = context.Add(new Order(0, "tea", 1, DateTime.UtcNow));
        await context.SaveChangesAsync();
        entry.State = EntityState.Detached;
    }

    private static async Task TransactAsync(Shop context)
    {
        await using var transaction = await context.Database.BeginTransactionAsync();
        await SaveAsync(context);
        await transaction.CommitAsync();
    }

    private sealed class Commands : DbCommandInterceptor;

    private sealed class Connections : DbConnectionInterceptor;

    private sealed record Order(int Id, string Item, int Amount, DateTime At);

    private sealed class Shop(DbContextOptions options) : DbContext(options)
    {
        public DbSet<Order> Orders => Set<Order>();
    }
}
