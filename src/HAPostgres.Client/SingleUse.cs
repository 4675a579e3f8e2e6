using System.Data.Common;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>Opens a connection for one execution of a command or batch. A returned reader closes the connection.</summary>
/// <param name="source">Opens the connection.</param>
/// <param name="bind">Assigns the connection to the command or batch.</param>
internal readonly struct SingleUse(HostsDataSource source, Action<NpgsqlConnection> bind)
{
    public int DefaultTimeout => new NpgsqlConnectionStringBuilder(source.ConnectionString).CommandTimeout;

    public static NotSupportedException NeedsConnection() =>
        new("A command or batch of a data source has no connection or transaction, and cannot be prepared. Open a connection first.");

    public T Run<T>(Func<T> execute)
    {
        NpgsqlConnection connection = source.OpenConnection();
        T? result = default;
        try
        {
            bind(connection);
            return result = execute();
        }
        finally
        {
            if (result is not DbDataReader)
                connection.Dispose();
        }
    }

    public async Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> execute, CancellationToken cancel)
    {
        NpgsqlConnection connection = await source.OpenConnectionAsync(cancel).ConfigureAwait(false);
        T? result = default;
        try
        {
            bind(connection);
            return result = await execute(cancel).ConfigureAwait(false);
        }
        finally
        {
            if (result is not DbDataReader)
                await connection.DisposeAsync().ConfigureAwait(false);
        }
    }
}
