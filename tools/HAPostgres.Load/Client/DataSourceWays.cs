using System.Data;
using System.Data.Common;
using HAPostgres.Client;
using Npgsql;

namespace HAPostgres.Load;

/// <summary>Requests without EF Core. Each reads one row by its key, or inserts one.</summary>
internal static class DataSourceWays
{
    private const string Select = """SELECT "Id", "Item", "Amount", "At" FROM "Orders" WHERE "Id" = $1""";
    private const string Insert = """INSERT INTO "Orders" ("Item", "Amount", "At") VALUES ('tea', $1, now())""";

    public static IEnumerable<Way> Of(HAPostgresDataSource shop, PlainSources plain)
    {
        yield return Alike("`Pool.OpenConnectionAsync`", plain.Pool, shop.Pool, OpenAsync) with
        {
            InBothModes = true,
        };
        yield return Alike("`Pool.OpenConnection`, synchronous", plain.Pool, shop.Pool, Open) with
        {
            Blocks = true,
        };
        yield return Alike("`Pool.CreateConnection`", plain.Pool, shop.Pool, CreateAsync);
        yield return Alike("`Pool.CreateCommand`", plain.Pool, shop.Pool, static source => RunAsync(source.CreateCommand(Select)));
        yield return Alike("`Pool.DataSource`", plain.Pool, shop.Pool.DataSource, OpenAsync);
        yield return Alike("`Leader.OpenConnectionAsync`", plain.Leader, shop.Leader, OpenAsync);
        yield return Alike("`Replicas.OpenConnectionAsync`", plain.Replicas, shop.Replicas, OpenAsync);
        yield return new("`ReadAsync`", _ => OpenAsync(plain.Pool), _ => shop.ReadAsync(static (c, _) => RunAsync(c, Select)))
        {
            InBothModes = true,
        };
        yield return new(
            "`ReadAsync` with an isolation level",
            _ => TransactAsync(plain.Pool, IsolationLevel.RepeatableRead, Select),
            _ => shop.ReadAsync(IsolationLevel.RepeatableRead, static (c, _) => RunAsync(c, Select))
        );
        yield return new(
            "Write: `RunAsync`",
            _ => TransactAsync(plain.Pool, IsolationLevel.Unspecified, Insert),
            _ => shop.RunAsync(static (c, _) => RunAsync(c, Insert))
        )
        {
            InBothModes = true,
        };
    }

    private static Way Alike(string name, DbDataSource plain, DbDataSource client, Func<DbDataSource, Task> request) =>
        new(name, _ => request(plain), _ => request(client));

    private static async Task OpenAsync(DbDataSource source)
    {
        await using DbConnection connection = await source.OpenConnectionAsync();
        await RunAsync(connection, Select);
    }

    private static Task Open(DbDataSource source)
    {
        using DbConnection connection = source.OpenConnection();
        using DbCommand command = WithId(new NpgsqlCommand(Select, (NpgsqlConnection)connection));
        return Task.FromResult(command.ExecuteScalar());
    }

    private static async Task CreateAsync(DbDataSource source)
    {
        await using DbConnection connection = source.CreateConnection();
        await connection.OpenAsync();
        await RunAsync(connection, Select);
    }

    private static async Task TransactAsync(NpgsqlDataSource source, IsolationLevel level, string statement)
    {
        await using NpgsqlConnection connection = await source.OpenConnectionAsync();
        await using NpgsqlTransaction transaction = await connection.BeginTransactionAsync(level);
        await RunAsync(connection, statement);
        await transaction.CommitAsync();
    }

    private static Task<object?> RunAsync(DbConnection connection, string statement) =>
        RunAsync(new NpgsqlCommand(statement, (NpgsqlConnection)connection));

    private static async Task<object?> RunAsync(DbCommand command)
    {
        await using (command)
            return await WithId(command).ExecuteScalarAsync();
    }

    private static DbCommand WithId(DbCommand command)
    {
        command.Parameters.Add(new NpgsqlParameter<int> { TypedValue = ClientCosts.AnyId });
        return command;
    }
}
