using HAPostgres.Client;
using Npgsql;

namespace HAPostgres.Load;

/// <summary>Npgsql's own data sources, with the connection strings of the client.</summary>
internal sealed class PlainSources(HAPostgresDataSource shop, string? password) : IAsyncDisposable
{
    public NpgsqlDataSource Pool { get; } = Like(shop.Pool, password);

    public NpgsqlDataSource Leader { get; } = Like(shop.Leader, password);

    public NpgsqlDataSource Replicas { get; } = Like(shop.Replicas, password);

    private static NpgsqlDataSource Like(HostsDataSource source, string? password) =>
        NpgsqlDataSource.Create(new NpgsqlConnectionStringBuilder(source.ConnectionString) { Password = password });

    public async ValueTask DisposeAsync()
    {
        foreach (NpgsqlDataSource source in new[] { Pool, Leader, Replicas })
            await source.DisposeAsync();
    }
}
