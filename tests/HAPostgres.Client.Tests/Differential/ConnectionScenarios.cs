using System.Data.Common;
using System.Transactions;
using Dapper;
using Npgsql;
using static HAPostgres.Client.Differential.Scenario;
using static HAPostgres.Client.Differential.StoreAccess;

namespace HAPostgres.Client.Differential;

/// <summary>ADO.NET and Dapper outside a unit of work.</summary>
internal static class ConnectionScenarios
{
    public static TransactionScope Scope() => new(TransactionScopeAsyncFlowOption.Enabled);

    // csharpier-ignore
    public static Scenario[] All { get; } =
    [
        new("OpenConnection", Sync(app => { using var c = app.Pool.OpenConnection(); app.Result = c.Execute(InsertRow); })),
        new("OpenConnectionAsync", app => InsertAsync(app.Pool)),
        new("Leader", app => InsertAsync(app.Leader)),
        new("NpgsqlDataSource", app => InsertAsync(app.Source)),
        new("Replicas", Sync(app =>
        {
            using var c = app.Replicas.OpenConnection();
            app.Result = c.ExecuteScalar("TABLE item ORDER BY name");
        })),
        new("CreateConnection with Dapper", Sync(app => { using var c = app.Pool.CreateConnection(); c.Execute(InsertRow); })),
        new("CreateConnection opened repeatedly", async app =>
        {
            await using var c = app.Pool.CreateConnection();
            await c.Insert("a"); await c.Insert("b"); await c.Insert("c");
            app.Result = c.State;
        }),
        new("CreateConnection that is never opened", Sync(app => { using var c = app.Pool.CreateConnection(); app.Result = c.Database; }))
            { Settings = "Database=missing" },
        new("CreateCommand", Sync(app => { using var command = app.Pool.CreateCommand(InsertRow); command.ExecuteNonQuery(); })),
        new("CreateCommand with a parameter and a reader", async app =>
        {
            await using var command = app.Pool.CreateCommand("SELECT name FROM item WHERE amount = $1");
            command.Parameters.Add(new NpgsqlParameter { Value = 2 });
            for (int i = 0; i < 2; i++)
            {
                await using var reader = await command.ExecuteReaderAsync();
                app.Result += await reader.ReadAsync() ? reader.GetString(0) : "none";
            }
        }) { Settings = "Maximum Pool Size=1" },
        new("CreateBatch", async app =>
        {
            await using var batch = app.Pool.CreateBatch();
            for (int i = 0; i < 2; i++)
            {
                DbBatchCommand command = batch.CreateBatchCommand();
                command.CommandText = InsertRow;
                batch.BatchCommands.Add(command);
            }
            app.Result = await batch.ExecuteNonQueryAsync();
        }),
        new("CreateCommand with AddWithValue", async app =>
        {
            await using var command = app.Pool.CreateCommand("SELECT @n");
            ((NpgsqlParameterCollection)command.Parameters).AddWithValue("n", 7);
            app.Result = await command.ExecuteScalarAsync();
        }),
        new("CreateCommand that fails", async app =>
        {
            await using var command = app.Pool.CreateCommand("TABLE missing");
            for (int i = 0; i <= Bench.HostCount; i++)
                await Ignore<PostgresException>(() => command.ExecuteReaderAsync());
        }) { Settings = "Maximum Pool Size=1" },
        new("BeginTransaction", Sync(app =>
        {
            using var c = app.Pool.OpenConnection();
            using var transaction = c.BeginTransaction();
            c.Execute(InsertRow, transaction: transaction);
            transaction.Commit();
        })),
        new("Session state on Leader", async app =>
        {
            await using var c = await app.Leader.OpenConnectionAsync();
            await c.ExecuteAsync("CREATE TEMP TABLE staged AS SELECT 'staged' AS name");
            await c.ExecuteAsync("INSERT INTO item (name) TABLE staged");
        }),
        new("Session state is reset", async app =>
        {
            for (int i = 0; i <= Bench.HostCount; i++)
            {
                await using var c = await app.Pool.OpenConnectionAsync();
                await c.ExecuteAsync("CREATE TEMP TABLE staged ()");
            }
        }),
        new("Open with a cancelled token", async app => await app.Pool.OpenConnectionAsync(new(canceled: true)))
            { PlainUsesOneHost = true, Throws = "OperationCanceledException" },
        new("Open with an unknown role", app => InsertAsync(app.Pool))
            { Settings = "Username=unknown", Throws = "PostgresException 28000" },
        new("Open a missing database", Sync(app => app.Pool.OpenConnection()))
            { Settings = "Database=missing", Throws = "PostgresException 3D000" },
        new("Open after disposal", async app => { await app.DisposeAsync(); await InsertAsync(app.Pool); })
            { Throws = "ObjectDisposedException" },
        new("Open with an exhausted pool", async app =>
        {
            List<DbConnection> held = [];
            try
            {
                while (held.Count <= Bench.HostCount)
                    held.Add(await app.Pool.OpenConnectionAsync());
            }
            finally
            {
                held.ForEach(c => c.Dispose());
            }
        }) { Settings = "Maximum Pool Size=1;Timeout=1", Throws = "NpgsqlException timeout" },
        new("Open without pooling", app => InsertAsync(app.Pool)) { Settings = "Pooling=false" },
        new("TransactionScope with consecutive connections", async app =>
        {
            using var scope = Scope();
            await InsertAsync(app.Pool);
            using (var c = app.Pool.OpenConnection()) await c.Insert("opened");
            using (var c = app.Pool.CreateConnection()) await c.Insert("created");
            using (var command = app.Pool.CreateCommand(InsertRow)) await command.ExecuteNonQueryAsync();
            scope.Complete();
        }),
        new("TransactionScope without Complete", async app => { using var scope = Scope(); await InsertAsync(app.Pool); }),
        new("RunAsync in a TransactionScope", async app =>
        {
            using var scope = Scope();
            await app.Run(c => c.Insert());
            scope.Complete();
        }) { Throws = "InvalidOperationException", Instead = "TransactionScope" },
        new("ReadAsync in a TransactionScope", async app =>
        {
            using var scope = Scope();
            await InsertAsync(app.Pool);
            await app.Read(c => c.ExecuteScalarAsync("SELECT count(*) FROM item"));
            await InsertAsync(app.Pool);
            scope.Complete();
        }),
        Survivor("RunAsync in a suppressed TransactionScope", async app =>
        {
            using var outer = Scope();
            using TransactionScope inner = new(TransactionScopeOption.Suppress, TransactionScopeAsyncFlowOption.Enabled);
            await app.Run(c => c.Insert());
        }),
        new("Types are reloaded", async app =>
        {
            for (int i = 0; i < Bench.HostCount; i++)
                await app.Read(c => c.ExecuteScalarAsync("SELECT 1"));
            await app.Run(c => c.ExecuteAsync("CREATE TYPE size AS ENUM ('small')"));
            await app.ReloadTypes();
            for (int i = 0; i < Bench.HostCount; i++)
                await app.Read(c =>
                    new NpgsqlCommand("SELECT $1", c) { Parameters = { new() { Value = Size.Small } } }.ExecuteScalarAsync());
        }) { PlainUsesOneHost = true },
    ];

    private static async Task InsertAsync(DbDataSource source)
    {
        await using DbConnection connection = await source.OpenConnectionAsync();
        await connection.Insert();
    }
}
