using System.Data.Common;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>Adds databases of a cluster to an application.</summary>
public static class HAPostgresExtensions
{
    /// <summary>
    /// Registers a database as <see cref="HAPostgresDataSource"/>, <see cref="DbDataSource"/> and <see cref="NpgsqlDataSource"/>, and adds
    /// a health check. The service key is the database's name. The first database is also registered without a key. An
    /// <see cref="NpgsqlDataSource"/> that the application registers takes precedence.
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
        Registration registration = new(key, database);
        services
            .AddSingleton(registration)
            .AddHostedService(provider =>
            {
                LibraryDataSources.ThrowIfMissing(services, provider);
                return new StartupCheck(provider, provider.GetServices<Registration>());
            });
        services.AddKeyedSingleton(key, (provider, _) =>
        {
            ClusterDatabase[] registered =
            [
                .. provider.GetServices<Registration>().Select(static r => r.Database).Where(d => d.Cluster.Name == database.Cluster.Name),
            ];
            HAPostgresOptions options = new Settings(configuration, database).Read(registered);
            return new HAPostgresDataSource(database, options, provider.GetService<ILogger<HAPostgresDataSource>>(), configure);
        });
        services.AddKeyedSingleton<DbDataSource>(key, (provider, _) => registration.Resolve(provider).Pool);
        LibraryDataSources.Add(services, registration);
        if (isFirst)
        {
            services.AddSingleton(provider => registration.Resolve(provider));
            services.AddSingleton<DbDataSource>(provider => registration.Resolve(provider).Pool);
        }
        services.AddKeyedSingleton(key, (provider, _) => new ClusterHealthCheck(registration.Resolve(provider)));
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
}
