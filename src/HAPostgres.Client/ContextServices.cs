using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>
/// The application's services as EF Core sees them. If the connection string of <c>UseNpgsql</c> is missing, the provider uses the
/// registered <see cref="NpgsqlDataSource"/>, which would send that context's work to the cluster's database.
/// </summary>
internal sealed class ContextServices(IServiceProvider inner) : IKeyedServiceProvider, ISupportRequiredService
{
    private bool _isConfigured;

    public static void HideDataSource(IServiceCollection services)
    {
        for (int i = 0; i < services.Count; i++)
        {
            if (services[i] is { IsKeyedService: false, ServiceType.Name: "DbContextOptions`1", ImplementationFactory: { } create } options)
                services[i] = new(options.ServiceType, provider => new ContextServices(provider).Configure(create), options.Lifetime);
        }
    }

    /// <summary>The application's own callback can still ask for the data source.</summary>
    private object Configure(Func<IServiceProvider, object> create)
    {
        object options = create(this);
        _isConfigured = true;
        return options;
    }

    public object? GetService(Type serviceType) =>
        _isConfigured && serviceType == typeof(NpgsqlDataSource) ? null : inner.GetService(serviceType);

    public object GetRequiredService(Type serviceType) => inner.GetRequiredService(serviceType);

    public object? GetKeyedService(Type serviceType, object? serviceKey) =>
        ((IKeyedServiceProvider)inner).GetKeyedService(serviceType, serviceKey);

    public object GetRequiredKeyedService(Type serviceType, object? serviceKey) => inner.GetRequiredKeyedService(serviceType, serviceKey);
}
