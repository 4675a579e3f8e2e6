using System.Data;
using HAPostgres.Client;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;

namespace HAPostgres.Load;

/// <summary>Requests with EF Core. The plain side is <c>UseNpgsql</c> without retries.</summary>
internal static class ContextWays
{
    private delegate void Configure(DbContextOptionsBuilder options);

    public static IEnumerable<Way> Of(HAPostgresDataSource shop, PlainSources plain)
    {
        Configure npgsql = options => options.UseNpgsql(plain.Pool),
            client = options => options.UseHAPostgres(shop);
        IDbContextFactory<Shop> plainContexts = Factory(npgsql),
            contexts = Factory(client);

        yield return new("EF Core, one row", New(plainContexts, FindAsync), New(contexts, FindAsync)) { InBothModes = true };
        yield return new("EF Core, 100 rows", New(plainContexts, ListAsync), New(contexts, ListAsync));
        yield return new("EF Core with `AddDbContext`", Scoped(npgsql), Scoped(client));
        yield return new("EF Core with pooled contexts", New(Pooled(npgsql), FindAsync), New(Pooled(client), FindAsync));
        yield return new(
            "EF Core on `Leader`",
            New(Factory(options => options.UseNpgsql(plain.Leader)), FindAsync),
            New(Factory(options => options.UseNpgsql(shop.Leader)), FindAsync)
        );
        yield return new(
            "EF Core on `Replicas`",
            New(Factory(options => options.UseNpgsql(plain.Replicas)), FindAsync),
            New(Factory(options => options.UseNpgsql(shop.Replicas)), FindAsync)
        );
        yield return new(
            "EF Core, `ReadAsync` on a factory",
            New(plainContexts, static c => TransactAsync(c, IsolationLevel.RepeatableRead, FindAsync)),
            _ => contexts.ReadAsync(IsolationLevel.RepeatableRead, static (c, _) => FindAsync(c))
        );
        yield return new("Write: `SaveChanges`", New(plainContexts, SaveAsync), New(contexts, SaveAsync)) { InBothModes = true };
        yield return new("Write: `RunAsync` on a factory", New(plainContexts, SaveInTransactionAsync), _ =>
            contexts.RunAsync(static (c, _) => SaveAsync(c))
        );
        yield return new(
            "Write: `context.RunAsync` with 5,000 tracked entities",
            Kept(plainContexts, SaveInTransactionAsync),
            Kept(contexts, static c => c.RunAsync(_ => SaveAsync(c)))
        );
    }

    private static DbContextOptions<Shop> Options(Configure configure)
    {
        DbContextOptionsBuilder<Shop> builder = new();
        configure(builder);
        return builder.Options;
    }

    private static IDbContextFactory<Shop> Factory(Configure configure) =>
        new ServiceCollection()
            .AddDbContextFactory<Shop>(options => configure(options))
            .BuildServiceProvider()
            .GetRequiredService<IDbContextFactory<Shop>>();

    private static PooledDbContextFactory<Shop> Pooled(Configure configure) => new(Options(configure));

    private static Func<int, Task> New(IDbContextFactory<Shop> contexts, Func<Shop, Task> work) =>
        async _ =>
        {
            await using Shop context = contexts.CreateDbContext();
            await work(context);
        };

    /// <summary><c>AddDbContext</c> builds the options again for each scope.</summary>
    private static Func<int, Task> Scoped(Configure configure)
    {
        ServiceProvider services = new ServiceCollection().AddDbContext<Shop>(options => configure(options)).BuildServiceProvider();
        return async _ =>
        {
            await using AsyncServiceScope scope = services.CreateAsyncScope();
            await FindAsync(scope.ServiceProvider.GetRequiredService<Shop>());
        };
    }

    /// <summary>Each caller keeps one context that tracks all rows.</summary>
    private static Func<int, Task> Kept(IDbContextFactory<Shop> contexts, Func<Shop, Task> work)
    {
        var kept = new Shop?[ClientCosts.MostCallers];
        return async caller => await work(kept[caller] ??= await LoadAsync(contexts.CreateDbContext()));

        static async Task<Shop> LoadAsync(Shop context)
        {
            await context.Orders.Where(static o => o.Id <= ClientCosts.Rows).LoadAsync();
            return context;
        }
    }

    private static Task<Order> FindAsync(Shop context)
    {
        int id = ClientCosts.AnyId;
        return context.Orders.SingleAsync(o => o.Id == id);
    }

    private static Task ListAsync(Shop context)
    {
        int first = Math.Min(ClientCosts.AnyId, ClientCosts.Rows - 100);
        return context.Orders.AsNoTracking().Where(o => o.Id >= first && o.Id < first + 100).ToListAsync();
    }

    private static async Task SaveAsync(Shop context)
    {
        var entry = context.Add(new Order(0, "tea", 1, DateTime.UtcNow));
        await context.SaveChangesAsync();
        entry.State = EntityState.Detached;
    }

    private static Task SaveInTransactionAsync(Shop context) => TransactAsync(context, IsolationLevel.Unspecified, SaveAsync);

    private static async Task TransactAsync(Shop context, IsolationLevel level, Func<Shop, Task> work)
    {
        await using var transaction = await context.Database.BeginTransactionAsync(level);
        await work(context);
        await transaction.CommitAsync();
    }

    private sealed record Order(int Id, string Item, int Amount, DateTime At);

    private sealed class Shop(DbContextOptions<Shop> options) : DbContext(options)
    {
        public DbSet<Order> Orders => Set<Order>();
    }
}
