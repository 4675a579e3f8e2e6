using System.Data.Common;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>Adds databases of a cluster to an application.</summary>
public static class HAPostgresExtensions
{
    /// <summary>
    /// Registers a database as <see cref="HAPostgresDataSource"/>, <see cref="DbDataSource"/> and <see cref="NpgsqlDataSource"/>, and adds
    /// a health check. The service key is the database's name. The first database is also registered without a key.
    /// </summary>
    /// <param name="builder">Its configuration can have <see cref="HAPostgresOptions"/> below <c>HAPostgres:&lt;cluster&gt;</c>.</param>
    /// <param name="database">A database of the class that was generated for the cluster, such as <c>Orders.Databases.Shop</c>.</param>
    /// <param name="configure">Configures Npgsql's data sources, for example their type mappings.</param>
    public static IHostApplicationBuilder AddHAPostgres(
        this IHostApplicationBuilder builder,
        ClusterDatabase database,
        Action<NpgsqlDataSourceBuilder>? configure = null
    ) => builder.AddKeyedHAPostgres(database.Name, database, configure);

    /// <inheritdoc cref="AddHAPostgres(IHostApplicationBuilder, ClusterDatabase, Action{NpgsqlDataSourceBuilder}?)"/>
    public static IServiceCollection AddHAPostgres(
        this IServiceCollection services,
        ClusterDatabase database,
        IConfiguration configuration,
        Action<NpgsqlDataSourceBuilder>? configure = null
    ) => services.AddKeyedHAPostgres(database.Name, database, configuration, configure);

    /// <summary>Like <c>AddHAPostgres</c>, with another service key. Use it to register a database name a second time.</summary>
    public static IHostApplicationBuilder AddKeyedHAPostgres(
        this IHostApplicationBuilder builder,
        string key,
        ClusterDatabase database,
        Action<NpgsqlDataSourceBuilder>? configure = null
    )
    {
        builder.Services.AddKeyedHAPostgres(key, database, builder.Configuration, configure);
        return builder;
    }

    /// <inheritdoc cref="AddKeyedHAPostgres(IHostApplicationBuilder, string, ClusterDatabase, Action{NpgsqlDataSourceBuilder}?)"/>
    public static IServiceCollection AddKeyedHAPostgres(
        this IServiceCollection services,
        string key,
        ClusterDatabase database,
        IConfiguration configuration,
        Action<NpgsqlDataSourceBuilder>? configure = null
    )
    {
        if (services.Any(s => s.ServiceType == typeof(HAPostgresDataSource) && key.Equals(s.ServiceKey)))
            throw new InvalidOperationException(
                $"A database with the key '{key}' is already registered. Register this one (cluster {database.Cluster.Name}, "
                    + $"role {database.Role.Name}) with AddKeyedHAPostgres and another key."
            );
        bool isFirst = services.All(static s => s.ServiceType != typeof(HAPostgresDataSource));
        services.AddSingleton(new Registration(database));
        services.AddKeyedSingleton(
            key,
            (provider, _) =>
            {
                ClusterDatabase[] registered =
                [
                    .. provider
                        .GetServices<Registration>()
                        .Select(static r => r.Database)
                        .Where(d => d.Cluster.Name == database.Cluster.Name),
                ];
                HAPostgresOptions options = new Settings(configuration, database).Read(registered);
                return new HAPostgresDataSource(database, options, provider.GetService<ILogger<HAPostgresDataSource>>(), configure);
            }
        );
        services.AddKeyedSingleton<DbDataSource>(key, static (provider, name) => Of(provider, name).Pool);
        services.TryAddKeyedSingleton(key, static (provider, name) => Of(provider, name).Pool.DataSource);
        if (isFirst)
        {
            services.AddSingleton(provider => Of(provider, key));
            services.AddSingleton<DbDataSource>(provider => Of(provider, key).Pool);
            services.TryAddSingleton(provider => Unshadowed(services, Of(provider, key)));
        }
        services.AddKeyedSingleton(key, static (provider, name) => new ClusterHealthCheck(Of(provider, name)));
        services
            .AddHealthChecks()
            .Add(
                new(
                    $"postgres-{key}",
                    provider => provider.GetRequiredKeyedService<ClusterHealthCheck>(key),
                    failureStatus: null,
                    tags: ["ready"]
                )
            );
        return services;
    }

    private static HAPostgresDataSource Of(IServiceProvider provider, object? key) =>
        provider.GetRequiredKeyedService<HAPostgresDataSource>(key);

    /// <summary>
    /// A later <c>AddNpgsqlDataSource</c> registers its connection but not its data source, because one already exists. Its users would
    /// then write to the cluster's database instead of their own.
    /// </summary>
    private static NpgsqlDataSource Unshadowed(IServiceCollection services, HAPostgresDataSource database) =>
        services.Any(static s =>
            s.ServiceType == typeof(NpgsqlConnection)
            && !s.IsKeyedService
            && s.ImplementationFactory?.Target?.GetType().Assembly.GetName().Name == "Npgsql.DependencyInjection"
        )
            ? throw new InvalidOperationException(
                "AddNpgsqlDataSource has no effect after AddHAPostgres, which also registers an NpgsqlDataSource. Call AddNpgsqlDataSource "
                    + "first if it is for another database. Otherwise, remove the call."
            )
            : database.Pool.DataSource;

    private sealed record Registration(ClusterDatabase Database);
}
