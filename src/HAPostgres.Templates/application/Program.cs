using Application;
using HAPostgres.Client;
using Npgsql;

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
builder.AddHAPostgres(ClusterClass.Databases.DatabaseClass);
WebApplication app = builder.Build();

HAPostgresDataSource database = app.Services.GetRequiredService<HAPostgresDataSource>();
await database.RunAsync(
    static async (connection, cancel) =>
    {
        await using NpgsqlCommand command = new(
            "CREATE TABLE IF NOT EXISTS orders (id bigserial PRIMARY KEY, item text NOT NULL)",
            connection
        );
        await command.ExecuteNonQueryAsync(cancel);
    }
);

app.MapHealthChecks("/health");

// RunAsync commits exactly once. After a failover the lambda can run again, so it must change only the database.
app.MapPost(
    "/orders",
    (OrderDetails order, CancellationToken cancel) =>
        database.RunAsync(
            async (connection, cancel) =>
            {
                await using NpgsqlCommand command = new("INSERT INTO orders (item) VALUES ($1) RETURNING id", connection);
                command.Parameters.AddWithValue(order.Item);
                return (long)(await command.ExecuteScalarAsync(cancel))!;
            },
            cancel
        )
);

// ReadAsync repeats the query after a failover.
app.MapGet(
    "/orders/{id:long}",
    (long id, CancellationToken cancel) =>
        database.ReadAsync(
            async (connection, cancel) =>
            {
                await using NpgsqlCommand command = new("SELECT item FROM orders WHERE id = $1", connection);
                command.Parameters.AddWithValue(id);
                return await command.ExecuteScalarAsync(cancel) is string item ? Results.Ok(new OrderDetails(item)) : Results.NotFound();
            },
            cancel
        )
);
app.Run();

internal sealed record OrderDetails(string Item);
