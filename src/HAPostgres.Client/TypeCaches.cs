using System.Collections.Concurrent;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>
/// Reloads the PostgreSQL types that Npgsql has cached. A multi-host data source has one cache for each host, which
/// <see cref="NpgsqlConnection.ReloadTypes"/> reaches only through the connection that a physical connection initializer receives.
/// </summary>
internal sealed class TypeCaches
{
    private readonly ConcurrentBag<Cache> _caches = [];

    /// <summary>Whether the initializer has run. An initializer of the application replaces it.</summary>
    public bool IsAttached => !_caches.IsEmpty;

    public void Attach(NpgsqlDataSourceBuilder builder)
    {
        ConcurrentDictionary<(string?, int), Lazy<Cache>> hosts = new();
        Task InitializeAsync(NpgsqlConnection connection, bool async) =>
            hosts.GetOrAdd((connection.Host, connection.Port), _ => new(() => Add(connection))).Value.RefreshAsync(connection, async);

        builder.UsePhysicalConnectionInitializer(
            connection => InitializeAsync(connection, async: false).GetAwaiter().GetResult(),
            connection => InitializeAsync(connection, async: true)
        );
    }

    public async Task ReloadAsync(bool async, CancellationToken cancel)
    {
        foreach (Cache cache in _caches)
            cache.IsStale = true;
        foreach (Cache cache in _caches)
        {
            using NpgsqlConnection connection = cache.Connect();
            try
            {
                await connection.OpenAsync(async, cancel).ConfigureAwait(false);
                await cache.RefreshAsync(connection, async).ConfigureAwait(false);
            }
            catch (Exception e) when (!Failures.IsPoolExhausted(e) && Failures.MayPass(e))
            {
                // The host is down, and Npgsql has discarded its connections. The initializer reloads the types for the next one.
            }
        }
    }

    private Cache Add(NpgsqlConnection connection)
    {
        Cache cache = new(connection.Copy());
        _caches.Add(cache);
        return cache;
    }

    /// <param name="template">A closed connection of one host's pool.</param>
    private sealed class Cache(NpgsqlConnection template)
    {
        public bool IsStale { get; set; }

        public NpgsqlConnection Connect() => template.Copy();

        public async Task RefreshAsync(NpgsqlConnection connection, bool async)
        {
            if (!IsStale)
                return;
            await connection.ReloadTypesAsync(async).ConfigureAwait(false);
            IsStale = false;
        }
    }
}
