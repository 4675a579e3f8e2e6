using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace HAPostgres.Client.Specification;

/// <summary>How contexts reach the database. This is the only code that differs between the runs.</summary>
internal sealed class Provider(Mode mode, string connectionString) : IDisposable
{
    private static readonly ClusterTopology s_cluster = ManifestCompiler
        .Compile(new("cluster.hapg.json", """{ "name": "specification", "hosts": ["a", "b", "c"] }"""))
        .Topology!;

    private readonly NpgsqlDataSource _plain = NpgsqlDataSource.Create(connectionString);

    private readonly HAPostgresDataSource? _client =
        mode != Mode.UseNpgsql
            ? new(new(s_cluster, "shop", new("shop"), Duration.FromSeconds(20)), new() { ConnectionString = connectionString })
            : null;

    /// <summary>Static because xunit creates the fixtures without arguments.</summary>
    public static Provider Current { get; set; } = null!;

    public DbContextOptionsBuilder Configure(DbContextOptionsBuilder options) =>
        _client is null ? options.UseNpgsql(_plain) : options.UseHAPostgres(_client);

    /// <summary>The fixtures call UseInternalServiceProvider, so the services of extensions must be registered here.</summary>
    public IServiceCollection AddServices(IServiceCollection services)
    {
        services.AddEntityFrameworkNpgsql();
        if (mode == Mode.UseHAPostgres)
        {
            Configure(new())
                .Options.Extensions.Single(static e => e.GetType().Assembly == typeof(HAPostgresDbContextExtensions).Assembly)
                .ApplyServices(services);
        }
        return services;
    }

    public DbConnection CreateConnection() => _client is null ? _plain.CreateConnection() : _client.Pool.CreateConnection();

    public Provider ForDatabase(string name) =>
        new(mode, new NpgsqlConnectionStringBuilder(connectionString) { Database = name }.ConnectionString);

    /// <summary>Runs a statement on plain Npgsql in every run.</summary>
    public async Task<object?> AdministerAsync(string statement)
    {
        await using NpgsqlCommand command = _plain.CreateCommand(statement);
        return await command.ExecuteScalarAsync();
    }

    public void Dispose()
    {
        _plain.Dispose();
        _client?.Dispose();
    }
}
