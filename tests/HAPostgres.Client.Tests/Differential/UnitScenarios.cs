using System.Data;
using System.Data.Common;
using Dapper;
using Npgsql;
using static HAPostgres.Client.Differential.Scenario;
using static HAPostgres.Client.Differential.StoreAccess;

namespace HAPostgres.Client.Differential;

/// <summary>RunAsync and ReadAsync of the data source.</summary>
internal static class UnitScenarios
{
    // csharpier-ignore
    public static Scenario[] All { get; } =
    [
        Survivor("Unit with Dapper", app => app.Run(async (c, transaction) =>
        {
            await c.Insert();
            app.Result = c.Execute("UPDATE item SET amount = amount + 10", transaction: transaction);
        })),
        Survivor("Unit without a statement", app => app.Run(_ => Task.CompletedTask)),
        Survivor("Unit with COPY", app => app.Run(async c =>
        {
            await using var import = await c.BeginBinaryImportAsync("COPY item (name) FROM STDIN (FORMAT BINARY)");
            await import.WriteRowAsync(default, "copied");
            app.Result = await import.CompleteAsync();
        })),
        Survivor("Unit with a savepoint", app => app.Run(async (c, transaction) =>
        {
            await c.Insert("kept");
            await transaction.SaveAsync("attempt");
            await Ignore<PostgresException>(() => c.ExecuteAsync($"{InsertRow}; SELECT 1 / 0"));
            await transaction.RollbackAsync("attempt");
            await c.Insert("after");
        })),
        Survivor("Unit with NOTIFY", app => app.Run(c => c.ExecuteAsync($"LISTEN news; {InsertRow}; NOTIFY news"))),
        Survivor("Unit with a warning", app => app.Run(c => c.ExecuteAsync($"{InsertRow}; DO $$ BEGIN RAISE WARNING 'low'; END $$"))),
        Survivor("Unit with a temporary table", app => app.Run(async c =>
        {
            await c.ExecuteAsync("CREATE TEMP TABLE staged ON COMMIT DROP AS SELECT 'staged' AS name");
            await c.ExecuteAsync("INSERT INTO item (name) TABLE staged");
        })),
        Survivor("Unit with local settings", app =>
            app.Run(c => c.ExecuteAsync($"{InsertRow}; SET LOCAL search_path = ''; SET LOCAL client_min_messages = error"))),
        Survivor("Unit that switches to a restricted role", app => app.Run(c => c.ExecuteAsync($"{InsertRow}; SET LOCAL ROLE pg_monitor"))),
        Survivor("Unit with a mapped enum", app => app.Run(c =>
            new NpgsqlCommand("INSERT INTO item (name) VALUES ($1::text)", c) { Parameters = { new() { Value = Mood.Glad } } }
                .ExecuteNonQueryAsync())),
        Survivor("Units with prepared statements", app => Repeat(() => app.Run(async c =>
        {
            await using NpgsqlCommand command = new(InsertRow, c);
            await command.PrepareAsync();
            await command.ExecuteNonQueryAsync();
        }))),
        Survivor("Units with automatic preparation", app => Repeat(() => app.Run(c => c.Insert())))
            with { Settings = "Max Auto Prepare=1;Auto Prepare Min Usages=1" },
        Survivor("Units with UnprepareAll", app => Repeat(() => app.Run(c => { c.UnprepareAll(); return c.Insert(); }))),
        Survivor("Units with DEALLOCATE ALL", app => Repeat(() => app.Run(c => c.ExecuteAsync($"{InsertRow}; DEALLOCATE ALL")))),
        new("Units with DISCARD ALL between them", app => Repeat(async () =>
        {
            await app.Run(c => c.Insert());
            await app.Read(c => c.ExecuteAsync("DISCARD ALL"));
        })),
        Survivor("Concurrent units on a small pool", app => Task.WhenAll(Enumerable.Range(0, 6).Select(_ => app.Run(c => c.Insert()))))
            with { Settings = "Maximum Pool Size=1" },
        Survivor("Serializable unit", app => app.Run(
            async (c, _) =>
                await c.Insert((await c.ExecuteScalarAsync<string>("SHOW transaction_isolation"))!), IsolationLevel.Serializable)),
        Survivor("Unit that catches DbException", app => app.Run(async c =>
        {
            await c.Insert("order");
            await Ignore<DbException>(() => c.Insert("optional"));
            await c.Insert("payment");
        })),
        Survivor("Unit that catches every exception at its end", app => app.Run(async c =>
        {
            await c.Insert("order");
            await Ignore<Exception>(() => c.Insert("optional"));
        })),
        Survivor("Unit that wraps exceptions", app => app.Run(async c =>
        {
            try { await c.Insert(); }
            catch (DbException e) { throw new InvalidDataException("The order was not stored.", e); }
        })),
        // Plain Npgsql reports success although PostgreSQL rolls the transaction back.
        new("Unit that ignores a failed statement", app => app.Run(async c =>
        {
            await c.Insert();
            await Ignore<PostgresException>(() => c.ExecuteAsync("SELECT 1 / 0"));
        })) { Instead = "savepoint" },
        new("Nested units", app => app.Run(async c => { await app.Run(inner => inner.Insert("inner")); await c.Insert("outer"); })),
        new("Unit with a ROLLBACK statement", app => app.Run(c => c.ExecuteAsync($"{InsertRow}; ROLLBACK")))
            { Throws = "InvalidOperationException" },
        new("Unit that commits on another connection", app => app.Run(async c =>
        {
            await using (var audit = await app.Pool.OpenConnectionAsync()) await audit.Insert("audit");
            await c.Insert();
        })),
        new("Unit that rolls back", app => app.Run(async (c, transaction) => { await c.Insert(); await transaction.RollbackAsync(); }))
            { Throws = "InvalidOperationException" },
        new("Unit that closes its connection", app => app.Run(async c => { await c.Insert(); await c.CloseAsync(); }))
            { Throws = "InvalidOperationException" },
        new("Unit that sets READ ONLY", app => app.Run(c => c.ExecuteAsync("SET TRANSACTION READ ONLY; TABLE item")))
            { Instead = "ReadAsync" },
        Fails("a check constraint", "PostgresException 23514", c => c.ExecuteAsync("UPDATE item SET amount = -1")),
        Fails("a deferred constraint", "PostgresException 23503", c => c.ExecuteAsync("INSERT INTO part VALUES (0, 'orphan', 0)")),
        Fails("a missing table", "PostgresException 42P01", c => c.ExecuteAsync("TABLE missing")),
        Fails("a missing parameter", "PostgresException 08P01", c => new NpgsqlCommand("SELECT $1", c).ExecuteScalarAsync()),
        Fails("an unsupported parameter", "InvalidCastException", c =>
            new NpgsqlCommand("SELECT $1", c) { Parameters = { new() { Value = new Version() } } }.ExecuteScalarAsync()),
        Fails("a second reader", "NpgsqlOperationInProgressException", async c =>
        {
            await using var reader = await c.ExecuteReaderAsync("TABLE item");
            await c.Insert();
        }),
        Fails("a reader left open", "NpgsqlOperationInProgressException", c => new NpgsqlCommand("TABLE item", c).ExecuteReaderAsync()),
        Fails("a second transaction", "InvalidOperationException", async c => await c.BeginTransactionAsync()),
        Fails("a write after READ ONLY", "PostgresException 25006", c => c.ExecuteAsync($"SET TRANSACTION READ ONLY; {InsertRow}")),
        Fails("a statement timeout", "PostgresException 57014", c =>
            c.ExecuteAsync("SET LOCAL statement_timeout = 50; SELECT pg_sleep(60)")),
        Fails("a command timeout", "NpgsqlException timeout", c => c.ExecuteAsync("SELECT pg_sleep(60)", commandTimeout: 1)),
        Fails("a program limit", "PostgresException 53400", c => c.ExecuteAsync("DO $$ BEGIN RAISE configuration_limit_exceeded; END $$")),
        Fails("an I/O error of the application", "IOException", _ => throw new IOException("The disk is full.")),
        Fails("a timeout of the application", "TimeoutException timeout", _ => throw new TimeoutException()),
        new("Unit cancelled before its commit", async app =>
        {
            using CancellationTokenSource source = new();
            await app.Run(async (c, _) => { await c.Insert(); await source.CancelAsync(); }, cancel: source.Token);
        }) { Throws = "OperationCanceledException" },
        Fails("a cancelled statement", "OperationCanceledException", async c =>
        {
            using CancellationTokenSource source = new(50);
            await c.ExecuteAsync(new CommandDefinition("SELECT pg_sleep(60)", cancellationToken: source.Token));
        }),
        Survivor("Read", app => app.Read(c => c.ExecuteScalarAsync("SELECT sum(amount) FROM item"))),
        Survivor("Read-only snapshot", app => app.Read(
            c => c.ExecuteScalarAsync("SELECT current_setting('transaction_isolation') || current_setting('transaction_read_only')"),
            IsolationLevel.RepeatableRead)),
        Survivor("Write in a read-only snapshot", app => app.Read(c => c.Insert(), IsolationLevel.RepeatableRead))
            with { Throws = "PostgresException 25006" },
    ];

    /// <summary>A unit that inserts a row and then fails in a way that no retry can cure.</summary>
    private static Scenario Fails(string cause, string error, Func<NpgsqlConnection, Task> fail) =>
        new($"Unit that fails on {cause}", app => app.Run(async connection =>
            {
                await connection.Insert();
                await fail(connection);
            })) { Throws = error };

    /// <summary>Repeats code until a pooled connection has been reused.</summary>
    private static async Task Repeat(Func<Task> code)
    {
        for (int i = 0; i <= Bench.HostCount; i++)
            await code();
    }
}
