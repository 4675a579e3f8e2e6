using System.Data.Common;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>
/// Connections to one port of the cluster, whatever host is lost and whoever leads. A connection that cannot be opened is tried again
/// for as long as a failover may last.
/// </summary>
public sealed class HostsDataSource : DbDataSource
{
    private readonly Host[] _hosts;
    private readonly TimeSpan _maxWait;
    private readonly Log _log;
    private int _turn = Random.Shared.Next(1024);

    internal HostsDataSource(Host[] hosts, TimeSpan maxWait, Log log) => (_hosts, _maxWait, _log) = (hosts, maxWait, log);

    /// <summary>Without a password.</summary>
    public override string ConnectionString => _hosts[0].ConnectionString;

    /// <inheritdoc cref="DbDataSource.OpenConnectionAsync"/>
    public new async ValueTask<NpgsqlConnection> OpenConnectionAsync(CancellationToken cancellationToken = default)
    {
        Session session = await OpenAsync(new(_maxWait, _log), cancellationToken).ConfigureAwait(false);
        return session.Connection;
    }

    protected override async ValueTask<DbConnection> OpenDbConnectionAsync(CancellationToken cancellationToken = default) =>
        await OpenConnectionAsync(cancellationToken).ConfigureAwait(false);

    /// <summary>To a host that is there, as far as is known; opening it is the caller's business.</summary>
    protected override DbConnection CreateDbConnection() => InTurn().First().Connect();

    /// <summary>Through which host a connection leads, open or not. Entity Framework makes copies with other settings.</summary>
    internal Host HostOf(NpgsqlConnection connection)
    {
        NpgsqlConnectionStringBuilder text = new(connection.ConnectionString);
        return _hosts.First(h => h.Is(text.Host, text.Port));
    }

    internal async Task<Session> OpenAsync(Retries retries, CancellationToken cancel)
    {
        while (true)
        {
            try
            {
                return await OpenAnyAsync(cancel).ConfigureAwait(false);
            }
            catch (NpgsqlException e) when (Failures.MayPass(e))
            {
                await retries.WaitAsync(e, cancel).ConfigureAwait(false);
            }
        }
    }

    private async Task<Session> OpenAnyAsync(CancellationToken cancel)
    {
        NpgsqlException? last = null;
        foreach (Host host in InTurn())
        {
            NpgsqlConnection connection = host.Connect();
            try
            {
                await connection.OpenAsync(cancel).ConfigureAwait(false);
                return new(connection);
            }
            catch (NpgsqlException e) when (e is not PostgresException)
            {
                host.Leave();
                last = e;
            }
        }
        throw last!;
    }

    /// <summary>Hosts that are away come last: nobody waits for one while another is there.</summary>
    private IEnumerable<Host> InTurn()
    {
        int first = (Interlocked.Increment(ref _turn) & int.MaxValue) % _hosts.Length;
        return Enumerable.Range(0, _hosts.Length).Select(i => _hosts[(first + i) % _hosts.Length]).OrderBy(static h => h.IsAway);
    }

    protected override async ValueTask DisposeAsyncCore()
    {
        foreach (Host host in _hosts)
            await host.DisposeAsync().ConfigureAwait(false);
        await base.DisposeAsyncCore().ConfigureAwait(false);
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            foreach (Host host in _hosts)
                host.Dispose();
        }
        base.Dispose(disposing);
    }
}
