using Dapper;
using Microsoft.EntityFrameworkCore;
using static HAPostgres.Client.Differential.ContextTransactionScenarios;
using static HAPostgres.Client.Differential.Scenario;
using static HAPostgres.Client.Differential.StoreAccess;

namespace HAPostgres.Client.Differential;

/// <summary>Delegates whose failed attempt can leave something behind.</summary>
internal static class RetryScenarios
{
    private const string Unmapped = "(Invoice._events), which cannot be restored. Its changes were not committed";
    private const string Outlived = "outlived the failed attempt, which may have changed it. Its changes were not committed";
    private const string Unobserved = "Its changes may have been committed";

    // csharpier-ignore
    public static Scenario[] All { get; } =
    [
        Survivor("Event with SaveChanges alone", With(async (_, db) => { (await db.First()).Pay(); await db.SaveChangesAsync(); })),
        new("Event before the unit", With(async (app, db) =>
        {
            (await db.First()).Pay();
            await app.Run(db, () => db.SaveChangesAsync());
        })) { Refusal = Unmapped },
        new("Event before the execution strategy", With(async (app, db) =>
        {
            (await db.First()).Pay();
            await InStrategy(app, db, () => db.SaveChangesAsync());
        })) { Refusal = Unmapped },
        new("Event inside the unit, of an entity loaded before it", With(async (app, db) =>
        {
            Invoice invoice = await db.First();
            await app.Run(db, async () => { invoice.Pay(); await db.Database.ExecuteSqlRawAsync(InsertRow); await db.SaveChangesAsync(); });
        })) { Refusal = Unmapped },
        Survivor("Events of entities loaded and created inside the unit", With((app, db) =>
            app.Run(db, async () => { (await db.First()).Pay(); await db.Save(new Invoice().Pay()); }))),
        Survivor("Event inside the unit, of an object created before it", With((app, db) =>
        {
            Invoice invoice = new();
            return app.Run(db, () => { db.Add(invoice).Entity.Pay(); return db.SaveChangesAsync(); });
        })),
        new("Event of an object that the unit adds", With((app, db) =>
        {
            Invoice invoice = new Invoice().Pay();
            return app.Run(db, () => db.Save(invoice));
        })) { Refusal = Outlived },
        new("Unit that catches the end of its retry", With((app, db) =>
        {
            Invoice invoice = new Invoice().Pay();
            return app.Run(db, async () => { await Ignore<InvalidOperationException>(() => db.Save(invoice)); await db.Save(new()); });
        })) { Refusal = Outlived },
        new("Event of an object that a second context adds", With((app, db) =>
        {
            Invoice invoice = new Invoice().Pay();
            return Strategy(db, async () =>
            {
                await using Sales inner = new(app);
                await using var transaction = await inner.Database.BeginTransactionAsync();
                await inner.Save(invoice);
                await transaction.CommitAsync();
            });
        })) { Refusal = Outlived },
        new("Object that the unit changes before it adds it", WithStore((app, db) =>
        {
            Item item = new() { Name = "new" };
            return app.Run(db, () => { item.Amount++; return db.Add(item).Context.SaveChangesAsync(); });
        })) { Refusal = Outlived },
        Survivor("New contexts with events", app =>
            app.Run(() => new Sales(app), async db => { (await db.First()).Pay(); await db.Save(new Invoice().Pay()); })),
        new("New contexts with an event from before", app =>
        {
            Invoice invoice = new Invoice().Pay();
            return app.Run(() => new Sales(app), db => db.Save(invoice));
        }) { Refusal = Outlived },
        Survivor("New contexts with an object created before", app =>
        {
            Item item = new() { Name = "new", Parts = { new() { Name = "a" } } };
            return app.Run(app.Store, async db => { db.Add(item); await db.SaveChangesAsync(); await db.Increment(); });
        }),
        Survivor("Unit that clears the tracker between two saves", WithStore(async (app, db) =>
        {
            Item first = await db.First();
            await app.Run(db, async () => { first.Amount++; await db.Save("a"); db.ChangeTracker.Clear(); await db.Save("b"); });
        })),
        new("Dapper in an execution strategy", With((_, db) => Strategy(db, () => db.Database.GetDbConnection().Insert())))
            { Refusal = Unobserved },
        new("Dapper after OpenConnection in an execution strategy", With((_, db) => Strategy(db, async () =>
        {
            await db.Database.OpenConnectionAsync();
            await db.Database.GetDbConnection().Insert();
        }))) { Refusal = Unobserved },
        new("Dapper on a second context in an execution strategy", With((app, db) => Strategy(db, async () =>
        {
            await using Sales inner = new(app);
            await inner.Database.GetDbConnection().Insert();
        }))) { Refusal = Unobserved },
        new("Dapper before the transaction of an execution strategy", With((_, db) => Strategy(db, async () =>
        {
            await db.Database.GetDbConnection().ExecuteAsync("UPDATE item SET amount = amount + 1");
            await using var transaction = await db.Database.BeginTransactionAsync();
            await db.Save(new());
            await transaction.CommitAsync();
        }))) { Refusal = Unobserved },
        Survivor("Dapper inside the transaction of an execution strategy", With((_, db) => Strategy(db, async () =>
        {
            await db.First();
            await using var transaction = await db.Database.BeginTransactionAsync(System.Data.IsolationLevel.Serializable);
            await db.Database.GetDbConnection().Insert();
            await transaction.CommitAsync();
        }))),
    ];

    private static Task Strategy(DbContext context, Func<Task> work) => context.Database.CreateExecutionStrategy().ExecuteAsync(work);

    private static Func<Application, Task> With(Func<Application, Sales, Task> code) =>
        async app =>
        {
            await using Sales sales = new(app);
            await code(app, sales);
        };
}
