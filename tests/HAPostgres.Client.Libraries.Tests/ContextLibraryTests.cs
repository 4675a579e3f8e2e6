using Marten;
using Microsoft.AspNetCore.Builder;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>Libraries that configure a context or its host.</summary>
[Trait("Category", "LocalServer")]
public sealed class ContextLibraryTests : IClassFixture<Servers>
{
    private readonly Servers _servers;

    public ContextLibraryTests(Servers servers)
    {
        _servers = servers;
        servers.Lose(Loss.None);
        Sql(
            """
            SET ROLE shop; DROP SCHEMA public CASCADE; CREATE SCHEMA public; CREATE TYPE day_of_week AS ENUM ('sunday', 'monday');
            CREATE TABLE "Notes" ("Id" serial); CREATE TABLE "Dates" ("Id" serial, "Day" day_of_week)
            """
        );
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [LongFact]
    public async Task A_context_that_Aspire_enriches_commits_exactly_once()
    {
        HostApplicationBuilder builder = Builder();
        builder.Services.AddDbContextPool<Notebook>(static (services, options) => options.UseHAPostgres(services));
        builder.EnrichNpgsqlDbContext<Notebook>(static settings => settings.DisableRetry = true);
        using IHost host = builder.Build();
        Notebook notebook = host.Services.GetRequiredService<Notebook>();
        int lost = _servers.Lost;
        _servers.Lose(Loss.Request);

        await notebook.Add(new Note()).Context.SaveChangesAsync(Cancel);

        Assert.Equal((true, 1), (_servers.Lost > lost, notebook.Notes.Count()));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_missing_mapping_is_reported_with_the_place_to_repeat_it(bool repeatsEnum)
    {
        Sql("""INSERT INTO "Dates" VALUES (0, 'monday')""");
        HostApplicationBuilder builder = Builder(npgsql =>
        {
            if (repeatsEnum)
                npgsql.MapEnum<DayOfWeek>();
        });
        builder.Services.AddDbContext<Calendar>((s, options) => options.UseHAPostgres(s, configure: n => n.MapEnum<DayOfWeek>()));
        using IHost host = builder.Build();
        Calendar calendar = host.Services.GetRequiredService<Calendar>();

        Exception? read = Record.Exception(() => calendar.Dates.ToList());
        Exception? write = Record.Exception(() => calendar.Add(new Appointment()).Context.SaveChanges());

        if (repeatsEnum)
            Assert.Equal((null, null, 2), (read, write, calendar.Dates.Count()));
        else
            Assert.All([read, write?.InnerException], error => Assert.Contains("AddHAPostgres", error?.Message, StringComparison.Ordinal));
    }

    [Theory, InlineData(false, "shop"), InlineData(true, "postgres")]
    public async Task Marten_in_a_web_application_uses_the_cluster_unless_another_data_source_is_added(bool addsOther, string expected)
    {
        WebApplicationBuilder builder = Configure(
            WebApplication.CreateBuilder(new WebApplicationOptions { EnvironmentName = "Development" }),
            null
        );
        if (addsOther)
            builder.Services.AddNpgsqlDataSource($"{_servers.Options().ConnectionString};Database=postgres");
        builder.Services.AddMarten(static (StoreOptions _) => { }).UseNpgsqlDataSource();
        await using WebApplication app = builder.Build();

        await using IQuerySession session = app.Services.GetRequiredService<IDocumentStore>().QuerySession();

        Assert.Equal([expected], await session.QueryAsync<string>("select current_database()::text", Cancel));
    }

    private string Sql(string statement) => _servers.LeadingServer.Sql(statement, "shop");

    private HostApplicationBuilder Builder(Action<NpgsqlDataSourceBuilder>? configure = null) =>
        Configure(Host.CreateEmptyApplicationBuilder(null), configure);

    private T Configure<T>(T builder, Action<NpgsqlDataSourceBuilder>? configure)
        where T : IHostApplicationBuilder
    {
        builder.Logging.ClearProviders();
        builder.Configuration["HAPostgres:orders:ConnectionString"] = _servers.Options().ConnectionString + Servers.LongTimeouts;
        builder.AddHAPostgres(Servers.Shop, configure);
        return builder;
    }

    public sealed class Note
    {
        public int Id { get; set; }
    }

    public sealed class Notebook(DbContextOptions<Notebook> options) : DbContext(options)
    {
        public DbSet<Note> Notes => Set<Note>();
    }

    private sealed class Appointment
    {
        public int Id { get; set; }
        public DayOfWeek Day { get; set; }
    }

    private sealed class Calendar(DbContextOptions<Calendar> options) : DbContext(options)
    {
        public DbSet<Appointment> Dates => Set<Appointment>();
    }
}
