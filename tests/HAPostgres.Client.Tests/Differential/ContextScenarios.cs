using System.Data.Common;
using Dapper;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using static HAPostgres.Client.Differential.Scenario;
using static HAPostgres.Client.Differential.StoreAccess;

namespace HAPostgres.Client.Differential;

/// <summary>EF Core without a transaction of the application.</summary>
internal static class ContextScenarios
{
    private const string TimedOut = "NpgsqlException timeout";
    private const string Scratch = "Database=scratch";

    // csharpier-ignore
    public static Scenario[] All { get; } =
    [
        Survivor("SaveChangesAsync", WithStore(async (app, db) => app.Result = await db.Save("new"))),
        Survivor("SaveChanges with a graph", WithStoreSync((app, db) =>
        {
            Item item = new() { Name = "new", Parts = { new() { Name = "a" }, new() { Name = "b" } } };
            db.Add(item);
            app.Result = (db.SaveChanges(), item.Parts[0].ItemId == item.Id, db.ChangeTracker.HasChanges(),
                db.Database.AutoTransactionBehavior);
        })),
        Survivor("SaveChanges twice with a row version", WithStore(async (_, db) =>
        {
            Item first = await db.First();
            first.Amount++; await db.SaveChangesAsync();
            first.Amount++; await db.SaveChangesAsync();
        })),
        new("SaveChanges without automatic transactions", WithStore(async (app, db) =>
        {
            db.Database.AutoTransactionBehavior = AutoTransactionBehavior.Never;
            await db.Save("new");
            app.Result = db.Database.AutoTransactionBehavior;
        })),
        Survivor("SaveChanges with a conflict", WithStore((_, db) =>
            { db.Remove(new Item { Id = -1, Name = "" }); return db.Save("new"); }))
            with { Throws = "DbUpdateConcurrencyException" },
        Survivor("SaveChanges with a violated constraint", WithStore((_, db) => db.Save("new", -1)))
            with { Throws = "DbUpdateException 23514" },
        Survivor("SaveChanges with a deferred constraint", WithStore((_, db) =>
            { db.Add(new Part { Name = "orphan", ItemId = -9 }); return db.Save("new"); }))
            with { Throws = "PostgresException 23503" },
        Survivor("SaveChanges of one row with a deferred constraint", WithStoreSync((_, db) =>
            { db.Add(new Part { Name = "orphan", ItemId = -9 }); db.SaveChanges(); }))
            with { Throws = "DbUpdateException 23503" },
        Survivor("Pooled contexts", async app =>
        {
            PooledDbContextFactory<Store> factory = new(app.Options<Store>().Options, poolSize: 1);
            for (int i = 0; i < 2; i++)
            {
                await using Store db = factory.CreateDbContext();
                await db.Save($"pooled{i}");
            }
        }),
        new("Split query", WithStore(async (app, db) =>
            app.Result = (await db.Items.Include(i => i.Parts).AsSplitQuery().ToListAsync()).Count)),
        new("Command during a streamed query", WithStore(async (app, db) =>
        {
            await foreach (Item item in db.Items.AsAsyncEnumerable())
                await using (Store other = app.Store()) await other.Items.Where(i => i.Id == item.Id).ExecuteDeleteAsync();
        })),
        new("Query with a command timeout", WithStore((_, db) =>
        {
            db.Database.SetCommandTimeout(1);
            return db.Database.SqlQueryRaw<string>("SELECT pg_sleep(60)::text").ToListAsync();
        })) { Throws = TimedOut, Instead = "increase the command timeout" },
        new("Query with a command timeout in a transaction", WithStore(async (_, db) =>
        {
            await using var transaction = await db.Database.BeginTransactionAsync();
            db.Database.SetCommandTimeout(1);
            await db.Database.SqlQueryRaw<string>("SELECT pg_sleep(60)::text").ToListAsync();
        })) { Throws = TimedOut },
        Survivor("ExecuteUpdate", WithStore(async (app, db) => app.Result = await db.Increment())),
        Survivor("ExecuteDelete", WithStoreSync((app, db) => app.Result = db.Items.Where(i => i.Amount > 1).ExecuteDelete())),
        new("ExecuteUpdate after a failed ExecuteUpdate", WithStore(async (_, db) =>
        {
            await db.Database.OpenConnectionAsync();
            await Ignore<PostgresException>(() => db.Items.ExecuteUpdateAsync(s => s.SetProperty(i => i.Amount, -1)));
            await db.Increment();
        })),
        Survivor("ExecuteUpdate with an interceptor", With(new RowFilter(), db => db.Increment())),
        Survivor("ExecuteDelete with an interceptor", With(new RowFilter(), db => Task.FromResult(db.Items.ExecuteDelete()))),
        Survivor("Interceptor that writes before the commit", With(new BeforeCommit(c => c.Insert("audit")), SaveGraph)),
        Survivor("Interceptor that prevents the commit", With(new BeforeCommit(_ => throw new InvalidDataException()), SaveGraph))
            with { Throws = "InvalidDataException" },
        Survivor("Interceptor that configures each connection", With(
            new AfterOpen(c => c.ExecuteAsync("SET app.tenant = 'north'")),
            db => db.Items.ExecuteUpdateAsync(s => s.SetProperty(i => i.Name, i => i.Name + Store.Setting("app.tenant"))))),
        new("ExecuteSql", WithStore(async (app, db) => app.Result = await db.Database.ExecuteSqlRawAsync(InsertRow))),
        new("ExecuteSql that cannot run in a transaction", WithStoreSync((_, db) => db.Database.ExecuteSqlRaw("VACUUM part"))),
        new("SqlQuery that writes", WithStore(async (app, db) =>
            app.Result = (await db.Database.SqlQueryRaw<string>($"{InsertRow} RETURNING name").ToListAsync()).Single())),
        new("FromSql that writes", WithStoreSync((app, db) =>
            app.Result = db.Items.FromSqlRaw("UPDATE item SET amount = amount + 10 RETURNING *, xmin").ToList().Count)),
        new("Raw SQL with a mapped enum", WithStore((_, db) => db.Database.ExecuteSqlRawAsync(
            "INSERT INTO item (name) VALUES (@mood::text)", new NpgsqlParameter("mood", Mood.Glad)))),
        new("GetDbConnection with Dapper", WithStore(async (app, db) =>
        {
            DbConnection connection = db.Database.GetDbConnection();
            await db.Save("saved");
            await connection.Insert();
            app.Result = (connection == db.Database.GetDbConnection(), connection.State);
        })),
        new("Session state after OpenConnection", WithStore(async (_, db) =>
        {
            await db.Database.OpenConnectionAsync();
            await db.Database.ExecuteSqlRawAsync("CREATE TEMP TABLE item (LIKE item INCLUDING ALL)");
            await db.Save("temporary");
        })),
        Survivor("SetConnectionString", WithStore((app, db) => { db.Database.SetConnectionString(app.Tenant); return db.Save("new"); })),
        Survivor("SetDbConnection", WithStore((app, db) =>
        {
            db.Database.SetDbConnection(new NpgsqlConnection(app.Tenant), contextOwnsConnection: true);
            return db.Increment();
        })),
        new("UseNpgsql with another connection string", async app =>
        {
            await using var services = app.Services().AddDbContext<Store>(o => o.UseNpgsql(app.Tenant).OneOfMany()).BuildServiceProvider();
            await services.GetRequiredService<Store>().Save("new");
        }),
        new("UseNpgsql with a connection string that is set later", async app =>
        {
            await using var services = app.Services().AddDbContext<Store>(o => o.UseNpgsql().OneOfMany()).BuildServiceProvider();
            services.GetRequiredService<Store>().Database.SetConnectionString(app.Tenant);
            await services.GetRequiredService<Store>().Save("new");
        }),
        new("CanConnect", WithStore(async (app, db) => app.Result = (db.Database.CanConnect(), await db.Database.CanConnectAsync()))),
        new("CanConnect to a missing database", WithStore(async (app, db) => app.Result = await db.Database.CanConnectAsync()))
            { Settings = Scratch },
        new("EnsureCreated and EnsureDeleted", WithStore(async (app, db) => app.Result = (
            await db.Database.EnsureCreatedAsync(), await db.Increment(), await db.Database.EnsureCreatedAsync(),
            await db.Database.EnsureDeletedAsync(), await db.Database.EnsureCreatedAsync(), await db.Save("new"),
            await db.Items.CountAsync())))
            { PlainUsesOneHost = true, Settings = Scratch },
        new("Migrate after EnsureDeleted", WithStore(async (app, db) =>
        {
            await db.Database.MigrateAsync();
            db.Database.EnsureDeleted();
            db.Database.Migrate();
            app.Result = (db.Database.GetAppliedMigrations().Count(), await db.Items.CountAsync());
        })) { PlainUsesOneHost = true, Settings = Scratch },
    ];

    private static Task<int> SaveGraph(Store store)
    {
        store.Add(new Item { Name = "new", Parts = { new() { Name = "a" } } });
        return store.SaveChangesAsync();
    }

    /// <summary>Adds the interceptor after the provider.</summary>
    private static Func<Application, Task> With(IInterceptor interceptor, Func<Store, Task<int>> code) =>
        async app =>
        {
            await using Store store = new(app.Options<Store>().AddInterceptors(interceptor).Options);
            app.Result = await code(store);
        };
}
