using HAPostgres.Client;
using Npgsql;

namespace HAPostgres.Load;

/// <summary>Npgsql's own data sources, with the connection strings of the client.</summary>
internal sealed class PlainSources(HAPostgresDataSource shop) : IAsyncDisposable
{
    public NpgsqlDataSource Pool { get; } = NpgsqlDataSource.Create(shop.Pool.ConnectionString);

    public NpgsqlDataSource Leader { get; } = NpgsqlDataSource.Create(shop.Leader.ConnectionString);

    public NpgsqlDataSource Replicas { get; } = NpgsqlDataSource.Create(shop.Replicas.ConnectionString);

    public async ValueTask DisposeAsync()
    {
        foreach (NpgsqlDataSource source in new[] { Pool, Leader, Replicas })
            await source.DisposeAsync();
    }
}
