using System.Diagnostics;
using System.Reflection;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>Registers <see cref="NpgsqlDataSource"/> for libraries, unless the application registers its own.</summary>
/// <remarks>
/// <c>TryAdd</c> and <c>AddNpgsqlDataSource</c> silently do nothing if a registration exists, so this one must come last. The only
/// notification that a host is about to build its services is the diagnostic event that <c>WebApplicationFactory</c> also uses.
/// </remarks>
internal static class LibraryDataSources
{
    private static readonly Lazy<IDisposable> s_subscription = new(static () =>
        DiagnosticListener.AllListeners.Subscribe(new HostObserver())
    );

    public static void Add(IServiceCollection services, Registration database)
    {
        if (Instances<HostBuilderContext>(services).Any(static host => host.Configuration is IConfigurationManager))
        {
            services.AddSingleton(new Deferred(database));
            _ = s_subscription.Value;
            return;
        }
        AddKeyed(services, database);
        // Without an application builder, there is no later opportunity, and Marten's UseNpgsqlDataSource() needs the service.
        if (Type.GetType("Marten.IDocumentStore, Marten") is { } marten)
            AddForMarten(services, database, marten);
    }

    /// <summary>Without this check, a service that requires the data source would fail only at its first request.</summary>
    public static void ThrowIfMissing(IServiceCollection services, IServiceProvider provider)
    {
        if (provider.GetService<IServiceProviderIsService>()?.IsService(typeof(NpgsqlDataSource)) != false)
            return;
        foreach (ServiceDescriptor service in services.Where(static s => !s.IsKeyedService))
        {
            if (
                service.ImplementationType?.GetConstructors() is [var only]
                && only.GetParameters().Any(IsRequired)
                && services.Last(s => s.ServiceType == service.ServiceType) == service
            )
                throw new InvalidOperationException(
                    $"{service.ImplementationType.Name} requires an NpgsqlDataSource, but none is registered. To use the cluster, add: "
                        + "services.AddSingleton(s => s.GetRequiredService<HAPostgresDataSource>().Pool.DataSource);"
                );
        }

        static bool IsRequired(ParameterInfo parameter) =>
            parameter.ParameterType == typeof(NpgsqlDataSource)
            && !parameter.IsOptional
            && !parameter.IsDefined(typeof(FromKeyedServicesAttribute));
    }

    private static void AddForMarten(IServiceCollection services, Registration database, Type marten) =>
        services.TryAddSingleton(provider =>
        {
            ThrowIfShadowing(services);
            return services.Any(s => s.ServiceType == marten) ? database.Resolve(provider).Pool.DataSource : null!;
        });

    private static void AddKeyed(IServiceCollection services, Registration database) =>
        services.TryAddKeyedSingleton(database.Key, (provider, _) => database.Resolve(provider).Pool.DataSource);

    private static void AddDeferred(IServiceCollection services)
    {
        Registration[] databases = [.. Instances<Deferred>(services).Select(static d => d.Database)];
        foreach (Registration database in databases)
            AddKeyed(services, database);
        if (databases is [] || services.Any(static s => s.ServiceType == typeof(NpgsqlDataSource) && !s.IsKeyedService))
            return;
        services.AddSingleton(provider => databases[0].Resolve(provider).Pool.DataSource);
        ContextServices.HideDataSource(services);
    }

    private static IEnumerable<T> Instances<T>(IServiceCollection services) =>
        services.Where(static s => !s.IsKeyedService).Select(static s => s.ImplementationInstance).OfType<T>();

    /// <summary>
    /// A later <c>AddNpgsqlDataSource</c> registers its connection but not its data source, because one already exists. Its users would
    /// then write to the cluster's database instead of their own.
    /// </summary>
    private static void ThrowIfShadowing(IServiceCollection services)
    {
        if (
            services.Any(static s =>
                s.ServiceType == typeof(NpgsqlConnection)
                && !s.IsKeyedService
                && s.ImplementationFactory?.Target?.GetType().Assembly.GetName().Name is "Npgsql" or "Npgsql.DependencyInjection"
            )
        )
            throw new InvalidOperationException(
                "AddNpgsqlDataSource has no effect after AddHAPostgres, which also registers an NpgsqlDataSource. Call AddNpgsqlDataSource "
                    + "first if it is for another database. Otherwise, remove the call."
            );
    }

    private sealed record Deferred(Registration Database);

    private sealed class HostObserver : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>
    {
        public void OnNext(DiagnosticListener value)
        {
            if (value.Name == "Microsoft.Extensions.Hosting")
                value.Subscribe(this, static name => name == "HostBuilding");
        }

        public void OnNext(KeyValuePair<string, object?> value)
        {
            // The outer callback runs after all observers, so the inner one also follows the services of a test host.
            if (value.Value is IHostBuilder host)
                host.ConfigureAppConfiguration((_, _) => host.ConfigureServices(static (_, services) => AddDeferred(services)));
        }

        public void OnCompleted() { }

        public void OnError(Exception error) { }
    }
}
