using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace HAPostgres.Client;

/// <summary>Stops the application at startup if the settings of a database are invalid or ambiguous. It opens no connection.</summary>
internal sealed class StartupCheck(IServiceProvider services, IEnumerable<Registration> databases) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
        foreach (Registration database in databases)
            services.GetKeyedService<HAPostgresDataSource>(database.Key)?.CheckConnectionString();
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
