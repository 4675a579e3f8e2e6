using System.Data;
using System.Net.Sockets;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>A host of the cluster that publishes a port, and the connections to it.</summary>
internal sealed class Host : IAsyncDisposable, IDisposable
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);

    private readonly object _gate = new();
    private readonly NpgsqlDataSource _source;
    private readonly string _name;
    private readonly int _port;
    private readonly StateChangeEventHandler _changed;
    private volatile bool _isDisposed;

    public Host(NpgsqlDataSource source, string name, int port, Log log)
    {
        (_source, _name, _port) = (source, name, port);
        Sockets sockets = new(Leave, log);
        _changed = (connection, change) =>
        {
            if (change.CurrentState == ConnectionState.Open)
                sockets.Add((NpgsqlConnection)connection);
        };
    }

    /// <summary>Without a password.</summary>
    public string ConnectionString => _source.ConnectionString;

    /// <summary>Whether no connection could be made or one has become silent, and no query has been answered there since.</summary>
    public bool IsAway { get; private set; }

    public bool Is(string? name, int port) => (_name, _port) == (name, port);

    /// <summary>A connection that is not open yet, and breaks when the host is cut off.</summary>
    public NpgsqlConnection Connect()
    {
        NpgsqlConnection connection = _source.CreateConnection();
        connection.StateChange += _changed;
        return connection;
    }

    /// <summary>Leaves the host to others until it answers a query again: nobody has to wait for it meanwhile.</summary>
    public void Leave()
    {
        lock (_gate)
        {
            if (IsAway)
                return;
            IsAway = true;
        }
        // Without the caller's execution context: its TransactionScope would take in the connection that asks.
        ThreadPool.UnsafeQueueUserWorkItem(static host => _ = host.ReturnAsync(), this, preferLocal: false);
    }

    private async Task ReturnAsync()
    {
        try
        {
            do await Task.Delay(s_second).ConfigureAwait(false);
            while (!_isDisposed && !await AnswersAsync().ConfigureAwait(false));
        }
        finally
        {
            // Also after an error that is not the host's, such as a missing password: the application has to meet it.
            lock (_gate)
                IsAway = false;
        }
    }

    /// <summary>Listening is not enough: a pooler does that also while it is frozen, or waits for a leader that only others find.</summary>
    private async Task<bool> AnswersAsync()
    {
        try
        {
            await using NpgsqlConnection connection = Connect();
            await connection.OpenAsync().ConfigureAwait(false);
            // One from Npgsql's pool opens without a packet.
            await using NpgsqlCommand command = new("SELECT 1", connection) { CommandTimeout = 3 };
            await command.ExecuteNonQueryAsync().ConfigureAwait(false);
            return true;
        }
        catch (NpgsqlException e)
        {
            return !Failures.MayPass(e);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            return false;
        }
    }

    public void Dispose()
    {
        _isDisposed = true;
        _source.Dispose();
    }

    public ValueTask DisposeAsync()
    {
        _isDisposed = true;
        return _source.DisposeAsync();
    }
}
