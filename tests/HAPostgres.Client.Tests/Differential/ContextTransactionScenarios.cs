using System.Data;
using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using static HAPostgres.Client.Differential.ConnectionScenarios;
using static HAPostgres.Client.Differential.Scenario;
using static HAPostgres.Client.Differential.StoreAccess;

namespace HAPostgres.Client.Differential;

/// <summary>EF Core in units of work, explicit transactions and ambient transactions.</summary>
internal static class ContextTransactionScenarios
{
    // csharpier-ignore
    public static Scenario[] All { get; } =
    [
        Survivor("Context unit", WithStore((app, db) => app.Run(db, async () =>
        {
            (await db.First()).Amount++;
            await db.Save("receipt");
            await db.Increment();
            await db.Database.GetDbConnection().Insert();
        }))),
        Survivor("Context unit with an entity loaded before it", WithStore(async (app, db) =>
        {
            Item first = await db.First();
            await app.Run(db, () => { first.Amount++; first.Parts.Add(new() { Name = "receipt" }); return db.SaveChangesAsync(); });
            app.Result = (first.Amount, first.Parts.Count, db.Entry(first).State);
        })),
        Survivor("Context unit with changes made before it", WithStore(async (app, db) =>
        {
            (await db.First()).Amount++;
            db.Remove(await db.Items.SingleAsync(i => i.Name == "second"));
            db.Add(new Item { Name = "before", Parts = { new() { Name = "a" } } });
            await app.Run(db, () => db.Save("inside"));
        })),
        Survivor("Context unit that adds an object created before it", WithStore((app, db) =>
        {
            Item item = new() { Name = "new", Parts = { new() { Name = "a" } } };
            return app.Run(db, async () => { db.Add(item); await db.SaveChangesAsync(); await db.Increment(); });
        })),
        Survivor("Context unit whose changes are saved after it", WithStore(async (app, db) =>
        {
            await app.Run(db, async () => { (await db.First()).Amount++; await db.Database.ExecuteSqlRawAsync(InsertRow); });
            await db.SaveChangesAsync();
        })),
        Survivor("Nested context units", WithStore((app, db) =>
            app.Run(db, async () => { await app.Run(db, () => db.Save("inner")); await db.Save("outer"); }))),
        Survivor("Context unit that catches exceptions", WithStore((app, db) => app.Run(db, async () =>
        {
            await db.Save("order");
            await Ignore<Exception>(db.Increment);
            await db.Save("payment");
        }))),
        Survivor("Context unit that recovers from a failed SaveChanges", WithStore((app, db) => app.Run(db, async () =>
        {
            await Ignore<DbUpdateException>(() => db.Save("invalid", -1));
            db.ChangeTracker.Clear();
            await db.Save("valid");
        }))),
        Survivor("Context unit that throws", WithStore((app, db) =>
            app.Run(db, async () => { await db.Save("new"); throw new InvalidDataException(); }))) with { Throws = "InvalidDataException" },
        Survivor("Serializable context unit", WithStore((app, db) => app.Run(db, async () =>
            await db.Save(await db.Items.Select(_ => Store.Setting("transaction_isolation")).FirstAsync()), IsolationLevel.Serializable))),
        Survivor("Read-only context unit", WithStore((app, db) => app.Read(db, () => db.Items.SumAsync(i => i.Amount)))),
        new("Context unit with a second context", WithStore((app, db) => app.Run(db, async () =>
        {
            await using (Store audit = app.Store()) await audit.Save("audit");
            await db.Save("new");
        }))),
        new("Data source unit with an independent context", WithStore((app, db) =>
            app.Run(async c => { await db.Save("audit"); await c.Insert(); }))),
        Survivor("Data source unit with an enlisted context", app => app.Run(async (c, transaction) =>
        {
            await using Store db = app.Store();
            db.Database.SetDbConnection(c);
            await db.Database.UseTransactionAsync(transaction);
            await db.Save("saved");
            await c.Insert();
        })),
        new("Context transaction", WithStoreSync((_, db) =>
        {
            using var transaction = db.Database.BeginTransaction();
            db.Add(new Item { Name = "new" });
            db.SaveChanges();
            db.Items.Where(i => i.Amount == 2).ExecuteDelete();
            transaction.Commit();
        })),
        new("Context transaction that rolls back", WithStore(async (_, db) =>
        {
            await using (var transaction = await db.Database.BeginTransactionAsync())
            {
                await db.Save("undone");
                await transaction.RollbackAsync();
            }
            await db.Save("kept");
        })),
        new("Read-only context transaction", WithStore(async (app, db) =>
        {
            await using var transaction = await db.Database.BeginTransactionAsync();
            await db.Database.ExecuteSqlRawAsync("SET TRANSACTION READ ONLY");
            app.Result = await db.Items.CountAsync();
            await transaction.CommitAsync();
        })),
        new("Transaction shared by two contexts", WithStore(async (app, db) =>
        {
            await using var transaction = await db.Database.BeginTransactionAsync();
            await using Store other = app.Store();
            other.Database.SetDbConnection(db.Database.GetDbConnection());
            await other.Database.UseTransactionAsync(transaction.GetDbTransaction());
            await db.Save("a");
            await other.Save("b");
            await transaction.CommitAsync();
        })),
        new("ADO.NET transaction on the connection of a context", WithStore(async (_, db) =>
        {
            await db.Database.OpenConnectionAsync();
            await using DbTransaction transaction = await db.Database.GetDbConnection().BeginTransactionAsync();
            await db.Increment();
            await db.Save("undone");
            await transaction.RollbackAsync();
        })),
        new("Execution strategy with Add inside", WithStore((app, db) => InStrategy(app, db, () => db.Save("new")))),
        new("Execution strategy with Add before", WithStore((app, db) =>
        {
            db.Add(new Item { Name = "new" });
            return InStrategy(app, db, () => db.SaveChangesAsync());
        })),
        new("Execution strategy without a transaction", WithStore((_, db) => db.Database.CreateExecutionStrategy().ExecuteAsync(async () =>
        {
            await db.Database.ExecuteSqlRawAsync(InsertRow);
            await db.Save("saved");
            await db.Increment();
        }))),
        new("TransactionScope with consecutive contexts", async app =>
        {
            using var scope = Scope();
            await using (Store db = app.Store()) await db.Save("a");
            await using (Store db = app.Store()) await db.Increment();
            await using (var c = await app.Pool.OpenConnectionAsync()) await c.Insert();
            scope.Complete();
        }),
        new("TransactionScope with a context and without Complete", WithStore(async (_, db) =>
        {
            using var scope = Scope();
            await db.Save("undone");
            await db.Items.ExecuteDeleteAsync();
        })),
    ];

    /// <summary>The pattern that the EF Core documentation gives for transactions with a retrying strategy.</summary>
    public static Task InStrategy(Application app, DbContext store, Func<Task> work) =>
        store
            .Database.CreateExecutionStrategy()
            .ExecuteAsync(async () =>
            {
                await using IDbContextTransaction transaction = await store.Database.BeginTransactionAsync();
                await app.Count(work);
                await transaction.CommitAsync();
            });
}
