// Prints the database that each kind of service reaches in each hosting style.
using Acme;
using HAPostgres.Client;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Npgsql;

IConfiguration configuration = new ConfigurationBuilder().AddCommandLine(args).Build();
string other = $"{configuration["HAPostgres:orders:ConnectionString"]};Database=postgres";
Dictionary<string, Func<Action<IServiceCollection>, IServiceProvider>> styles = new()
{
    ["collection"] = add => With(new ServiceCollection(), add).BuildServiceProvider(),
    ["startup"] = add => Host.CreateDefaultBuilder().ConfigureWebHostDefaults(w => w.UseStartup(_ => new Startup(add))).Build().Services,
    ["default-builder"] = add => Host.CreateDefaultBuilder().ConfigureServices(add).Build().Services,
    ["before-build"] = add => With(WebApplication.CreateBuilder().Services, add).BuildServiceProvider(),
    ["application"] = add => With(WebApplication.CreateBuilder(), b => add(b.Services)).Build().Services,
};

foreach ((string style, var build) in styles)
{
    foreach (string source in (string[])["none", "later"])
    {
        IServiceProvider? ofCallback = null;
        IServiceProvider provider = build(services =>
        {
            services.AddLogging(static logging => logging.ClearProviders());
            services.AddHAPostgres(Orders.Databases.Shop, configuration);
            services.AddDbContext<Own>((inner, options) => Quiet(options).UseHAPostgres(ofCallback = inner));
            services.AddDbContext<Unconfigured>(options => Quiet(options).UseNpgsql());
            if (source == "later")
            {
                services.TryAddSingleton(NpgsqlDataSource.Create(other));
                services.TryAddKeyedSingleton("shop", NpgsqlDataSource.Create(other));
            }
        });
        Print("service", () => provider.GetService<NpgsqlDataSource>()?.CreateConnection());
        Print("keyed", () => provider.GetKeyedService<NpgsqlDataSource>("shop")?.CreateConnection());
        Print("context", () => provider.GetRequiredService<Own>().Database.GetDbConnection());
        Print("callback", () => ofCallback!.GetService<NpgsqlDataSource>()?.CreateConnection());
        Print("unconfigured", () => provider.GetRequiredService<Unconfigured>().Database.GetDbConnection());

        void Print(string service, Func<System.Data.Common.DbConnection?> connect)
        {
            using var connection = connect() is NpgsqlConnection { ConnectionString: not "" } found ? found : null;
            connection?.Open();
            object? database = connection is null ? "nothing" : new NpgsqlCommand("SELECT current_database()", connection).ExecuteScalar();
            Console.WriteLine($"{style} {source} {service}: {database}");
        }
    }
}

static T With<T>(T target, Action<T> change)
{
    change(target);
    return target;
}

static DbContextOptionsBuilder Quiet(DbContextOptionsBuilder options) =>
    options.ConfigureWarnings(static w => w.Ignore(CoreEventId.ManyServiceProvidersCreatedWarning));

internal sealed class Startup(Action<IServiceCollection> add)
{
    public void ConfigureServices(IServiceCollection services) => add(services);

    public void Configure() { }
}

internal sealed class Own(DbContextOptions<Own> options) : DbContext(options);

internal sealed class Unconfigured(DbContextOptions<Unconfigured> options) : DbContext(options);
