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
    /// Adds a database of a cluster: <see cref="HAPostgresDataSource"/>, for code that knows only ADO.NET <see cref="DbDataSource"/>, and a
    /// health check. Of several databases each has its name as the key, and the first one is there without a key, too.
    /// </summary>
    /// <param name="builder">Its configuration may have <see cref="HAPostgresOptions"/> below <c>HAPostgres:&lt;cluster&gt;</c>.</param>
    /// <param name="database">Of the class that was generated for the cluster, such as <c>Orders.Databases.Shop</c>.</param>
    /// <param name="configure">Sets up Npgsql's data sources: mapped types, JSON, tracing.</param>
    public static IHostApplicationBuilder AddHAPostgres(
        this IHostApplicationBuilder builder,
        ClusterDatabase database,
        Action<NpgsqlDataSourceBuilder>? configure = null
    )
    {
        builder.Services.AddHAPostgres(database, builder.Configuration, configure);
        return builder;
    }

    /// <inheritdoc cref="AddHAPostgres(IHostApplicationBuilder, ClusterDatabase, Action{NpgsqlDataSourceBuilder}?)"/>
    public static IServiceCollection AddHAPostgres(
        this IServiceCollection services,
        ClusterDatabase database,
        IConfiguration configuration,
        Action<NpgsqlDataSourceBuilder>? configure = null
    )
    {
        if (services.Any(s => s.ServiceType == typeof(HAPostgresDataSource) && database.Name.Equals(s.ServiceKey)))
            throw new InvalidOperationException(
                $"A database '{database.Name}' was added already, and this one (cluster "
                    + $"{database.Cluster.Name}, role {database.Role.Name}) "
                    + "would take its place. Give it a key of your own: AddKeyedSingleton(key, new "
                    + "HAPostgresDataSource(database, options))."
            );
        bool isFirst = services.All(static s => s.ServiceType != typeof(HAPostgresDataSource));
        services.AddKeyedSingleton(
            database.Name,
            (provider, _) =>
                new HAPostgresDataSource(
                    database,
                    HAPostgresOptions.Of(configuration.GetSection($"HAPostgres:{database.Cluster.Name}")),
                    provider.GetService<ILogger<HAPostgresDataSource>>(),
                    configure
                )
        );
        services.AddKeyedSingleton<DbDataSource>(database.Name, static (provider, name) => Of(provider, name).Pool);
        if (isFirst)
        {
            services.AddSingleton(provider => Of(provider, database.Name));
            services.AddSingleton<DbDataSource>(provider => Of(provider, database.Name).Pool);
        }
        services.AddKeyedSingleton(database.Name, static (provider, name) => new ClusterHealthCheck(Of(provider, name)));
        services
            .AddHealthChecks()
            .Add(
                new(
                    $"postgres-{database.Name}",
                    provider => provider.GetRequiredKeyedService<ClusterHealthCheck>(database.Name),
                    failureStatus: null,
                    tags: ["ready"]
                )
            );
        return services;
    }

    private static HAPostgresDataSource Of(IServiceProvider provider, object? name) =>
        provider.GetRequiredKeyedService<HAPostgresDataSource>(name);
}
