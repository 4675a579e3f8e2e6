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
            "CREATE TABLE IF NOT EXISTS notes (id bigserial PRIMARY KEY, text text NOT NULL)",
            connection
        );
        await command.ExecuteNonQueryAsync(cancel);
    }
);

app.MapHealthChecks("/health");

// RunAsync commits exactly once. After a failover the lambda can run again, so it must change only the database.
app.MapPost(
    "/notes",
    (Note note, CancellationToken cancel) =>
        database.RunAsync(
            async (connection, cancel) =>
            {
                await using NpgsqlCommand command = new("INSERT INTO notes (text) VALUES ($1) RETURNING id", connection);
                command.Parameters.AddWithValue(note.Text);
                return (long)(await command.ExecuteScalarAsync(cancel))!;
            },
            cancel
        )
);

// ReadAsync repeats the query after a failover.
app.MapGet(
    "/notes/{id:long}",
    (long id, CancellationToken cancel) =>
        database.ReadAsync(
            async (connection, cancel) =>
            {
                await using NpgsqlCommand command = new("SELECT text FROM notes WHERE id = $1", connection);
                command.Parameters.AddWithValue(id);
                return await command.ExecuteScalarAsync(cancel) is string text ? Results.Ok(new Note(text)) : Results.NotFound();
            },
            cancel
        )
);
app.Run();

internal sealed record Note(string Text);
