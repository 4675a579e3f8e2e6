using System.Data;
using System.Net.Sockets;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>A host of the cluster that publishes a port, and the connections to it.</summary>
internal sealed class Host : IAsyncDisposable, IDisposable
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);

    private readonly object _gate = new();
    private readonly CancellationTokenSource _disposed = new();
    private readonly NpgsqlDataSource _source;
    private readonly string _name;
    private readonly int _port;
    private readonly StateChangeEventHandler _changed;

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

    /// <summary>Whether no connection could be made or one has become silent, and nothing has listened there since.</summary>
    public bool IsAway { get; private set; }

    public bool Is(string? name, int port) => (_name, _port) == (name, port);

    /// <summary>A connection that is not open yet, and breaks when the host is cut off.</summary>
    public NpgsqlConnection Connect()
    {
        NpgsqlConnection connection = _source.CreateConnection();
        connection.StateChange += _changed;
        return connection;
    }

    /// <summary>Leaves the host to others until something listens there again: nobody has to wait for it meanwhile.</summary>
    public void Leave()
    {
        lock (_gate)
        {
            if (IsAway)
                return;
            IsAway = true;
        }
        _ = ReturnAsync();
    }

    private async Task ReturnAsync()
    {
        do await Task.Delay(s_second).ConfigureAwait(false);
        while (!_disposed.IsCancellationRequested && await ListensAsync().ConfigureAwait(false) != true);
        lock (_gate)
            IsAway = false;
    }

    /// <returns>Null where the name could not be looked up, which says nothing about the host.</returns>
    private async Task<bool?> ListensAsync()
    {
        using CancellationTokenSource limit = new(s_second);
        using TcpClient client = new();
        try
        {
            await client.ConnectAsync(_name, _port, limit.Token).ConfigureAwait(false);
            return true;
        }
        catch (SocketException e)
            when (e.SocketErrorCode is SocketError.HostNotFound or SocketError.TryAgain or SocketError.NoData or SocketError.NoRecovery)
        {
            return null;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            return false;
        }
    }

    public void Dispose()
    {
        _disposed.Cancel();
        _source.Dispose();
    }

    public async ValueTask DisposeAsync()
    {
        await _disposed.CancelAsync().ConfigureAwait(false);
        await _source.DisposeAsync().ConfigureAwait(false);
    }
}
