using System.Data;
using System.Data.Common;
using HAPostgres.Client;
using HAPostgres.Cluster.Manual;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace HAPostgres.Cluster.Work.Web;

/// <summary>How long the tenant stays set. Each value selects one of the manual's interceptors.</summary>
internal enum TenantScope
{
    Session,
    Transaction,
}

/// <summary>How the endpoints below a path access the database.</summary>
internal enum Endpoints
{
    SingleStatements,
    Transactions,
    WithoutContext,
}

/// <summary>The ASP.NET Core application of docs/row-level-security.md. A header takes the place of authentication.</summary>
internal static class NotesApplication
{
    public const string ManualPage = "row-level-security.md";
    public const string TenantHeader = "Tenant";

    /// <summary>The manual's table, with one note for each of 100 tenants.</summary>
    public static string Schema { get; } =
        $"""
            {Page.CodeBlocks(ManualPage, "sql").Single()}
            DO $$ BEGIN
              FOR tenant IN 1..100 LOOP
                PERFORM set_config('app.tenant', tenant::text, true);
                INSERT INTO notes (body) VALUES (tenant || ':first');
              END LOOP;
            END $$
            """;

    /// <summary>Uses only Npgsql and its provider for EF Core.</summary>
    public static Task<Visitors> StartPlain(string connectionString) => Start(TenantScope.Session, builder =>
        {
            builder.Services.AddSingleton(_ => NpgsqlDataSource.Create(connectionString));
            builder.Services.AddDbContextFactory<NoteContext>(
                (services, options) =>
                    options.UseNpgsql(services.GetRequiredService<NpgsqlDataSource>()).AddInterceptors(services.GetServices<IInterceptor>())
            );
        });

    public static Task<Visitors> StartWithClient(ClusterTopology cluster, string connectionString, TenantScope scope) =>
        Start(scope, builder =>
        {
            builder.Configuration[$"HAPostgres:{cluster.Name}:ConnectionString"] = connectionString;
            builder.AddHAPostgres(new(cluster, Target.Role, new(Target.Role), Duration.FromSeconds(30)));
            builder.Services.AddDbContextFactory<NoteContext>(
                (services, options) => options.UseHAPostgres(services).AddInterceptors(services.GetServices<IInterceptor>())
            );
        });

    private static async Task<Visitors> Start(TenantScope scope, Action<WebApplicationBuilder> addDatabase)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        if (scope == TenantScope.Session)
            builder.Services.AddHttpContextAccessor().AddSingleton<IInterceptor, TenantInterceptor>();
        else
            builder.Services.AddHttpContextAccessor().AddSingleton<IInterceptor, TransactionTenantInterceptor>();
        ConnectionGate gate = new();
        builder.Services.AddSingleton<IInterceptor>(gate);
        addDatabase(builder);

        WebApplication app = builder.Build();
        app.Urls.Add("http://127.0.0.1:0");
        app.Use(AuthenticateAndReportErrors);
        MapSingleStatements(app.MapGroup($"/{Endpoints.SingleStatements}"));
        MapTransactions(app.MapGroup($"/{Endpoints.Transactions}"));
        app.MapGet($"/{Endpoints.WithoutContext}/notes", ReadWithoutContext);
        await app.StartAsync();
        return new(app, gate, scope == TenantScope.Session ? Endpoints.SingleStatements : Endpoints.Transactions);
    }

    private static void MapSingleStatements(RouteGroupBuilder app)
    {
        app.MapGet("/notes", (NoteContext context, CancellationToken cancel) => context.Notes.ToListAsync(cancel));
        app.MapPost("/notes", (string body, NoteContext context, CancellationToken cancel) => Store(context, body, cancel));
    }

    private static void MapTransactions(RouteGroupBuilder app)
    {
        app.MapGet("/notes", (IDbContextFactory<NoteContext> contexts, CancellationToken cancel) =>
            contexts.ReadAsync(IsolationLevel.ReadCommitted, (context, cancel) => context.Notes.ToListAsync(cancel), cancel)
        );
        app.MapPost("/notes", (string body, IDbContextFactory<NoteContext> contexts, CancellationToken cancel) =>
            contexts.RunAsync((context, cancel) => Store(context, body, cancel), cancel)
        );
    }

    /// <summary>Shares the contexts' pool, but no interceptor runs.</summary>
    private static async Task<IResult> ReadWithoutContext([FromServices] HAPostgresDataSource database, CancellationToken cancel)
    {
        await using DbCommand query = database.Pool.CreateCommand("SELECT json_agg(notes)::text FROM notes");
        return Results.Text((string?)await query.ExecuteScalarAsync(cancel), "application/json");
    }

    private static Task<int> Store(NoteContext context, string body, CancellationToken cancel)
    {
        context.Notes.Add(new() { Body = body });
        return context.SaveChangesAsync(cancel);
    }

    private static async Task AuthenticateAndReportErrors(HttpContext http, RequestDelegate next)
    {
        if (http.Request.Headers[TenantHeader] is [{ } tenant])
            http.User.AddIdentity(new([new("tenant", tenant)]));
        try
        {
            await next(http);
        }
        catch (Exception failure)
        {
            Exception cause = failure.GetBaseException();
            http.Response.StatusCode = StatusCodes.Status500InternalServerError;
            await http.Response.WriteAsync(
                cause is PostgresException { SqlState: PostgresErrorCodes.UndefinedObject or PostgresErrorCodes.InvalidTextRepresentation }
                    ? "no tenant"
                    : $"{cause.Message} {(cause as PostgresException)?.Hint}"
            );
        }
    }
}
