using Application;
using HAPostgres.Client;
using Microsoft.EntityFrameworkCore;

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
builder.AddHAPostgres(ClusterClass.Databases.DatabaseClass);
builder.Services.AddDbContextFactory<OrderContext>((services, options) => options.UseHAPostgres(services));
WebApplication app = builder.Build();

IDbContextFactory<OrderContext> contexts = app.Services.GetRequiredService<IDbContextFactory<OrderContext>>();

// The lock makes replicas that start together take turns.
const string Schema = "SELECT pg_advisory_xact_lock(1); CREATE TABLE IF NOT EXISTS orders (id bigserial PRIMARY KEY, item text NOT NULL)";
await contexts.RunAsync((context, cancel) => context.Database.ExecuteSqlRawAsync(Schema, cancel));

app.MapHealthChecks("/health");

// RunAsync commits exactly once. After a failover the lambda can run again with a new context, so it must change only the database.
app.MapPost("/orders", (OrderDetails details, CancellationToken cancel) => contexts.RunAsync(
        async (context, cancel) =>
        {
            StoredOrder order = new() { Item = details.Item };
            context.Orders.Add(order);
            await context.SaveChangesAsync(cancel);
            return order.Id;
        },
        cancel
    ));

// A single query is repeated after a failover without RunAsync.
app.MapGet("/orders/{id:long}", async (long id, OrderContext context, CancellationToken cancel) =>
    await context.Orders.FindAsync([id], cancel) is { } order ? Results.Ok(new OrderDetails(order.Item)) : Results.NotFound()
);
app.Run();

internal sealed record OrderDetails(string Item);
