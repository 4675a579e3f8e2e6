using Microsoft.Extensions.DependencyInjection;

namespace HAPostgres.Client;

/// <summary>A database that the application has added, and its service key.</summary>
internal sealed record Registration(string Key, ClusterDatabase Database)
{
    public HAPostgresDataSource Resolve(IServiceProvider services) => services.GetRequiredKeyedService<HAPostgresDataSource>(Key);
}
