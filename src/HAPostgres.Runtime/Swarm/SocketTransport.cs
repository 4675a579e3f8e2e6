using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Npgsql;

namespace HAPostgres.Runtime.Swarm;

/// <summary>Connects through the network.</summary>
internal sealed class SocketTransport : IPortTransport
{
    private static readonly ConcurrentDictionary<string, NpgsqlDataSource> s_sources = new();

    /// <remarks>Listing the network interfaces would fail while containers start or stop. This check sends no packet.</remarks>
    public bool IsLocal(string address)
    {
        if (!IPAddress.TryParse(address, out IPAddress? parsed) || parsed.Equals(IPAddress.Any))
            return false;
        try
        {
            using Socket socket = new(parsed.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            socket.Bind(new IPEndPoint(parsed, 0));
            // With net.ipv4.ip_nonlocal_bind, only this call rejects another machine's address.
            socket.Connect(socket.LocalEndPoint!);
            return true;
        }
        catch (SocketException e)
            when (e.SocketErrorCode
                    is SocketError.AddressNotAvailable
                        or SocketError.AddressFamilyNotSupported
                        or SocketError.NetworkUnreachable
                        or SocketError.InvalidArgument
            )
        {
            return false;
        }
    }

    /// <remarks>Connecting a datagram socket sends no packet.</remarks>
    public string? SourceFor(string address)
    {
        if (!IPAddress.TryParse(address, out IPAddress? parsed) || parsed.AddressFamily != AddressFamily.InterNetwork)
            return null;
        try
        {
            using Socket socket = new(parsed.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            socket.Connect(parsed, IPEndPoint.MaxPort);
            return ((IPEndPoint)socket.LocalEndPoint!).Address.ToString();
        }
        catch (SocketException)
        {
            return null;
        }
    }

    public async Task<Stream> ConnectAsync(string address, int port, CancellationToken cancel)
    {
        Socket socket = new(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(address, port, cancel);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    public HttpMessageHandler CreateHandler(SslClientAuthenticationOptions tls, TimeSpan connectTimeout) =>
        new SocketsHttpHandler
        {
            SslOptions = tls,
            UseProxy = false,
            ConnectTimeout = connectTimeout,
        };

    public async Task<NpgsqlConnection> OpenAsync(NpgsqlConnectionStringBuilder settings, CancellationToken cancel)
    {
        NpgsqlConnection connection = s_sources.GetOrAdd(settings.ConnectionString, WithBuiltInTypes).CreateConnection();
        try
        {
            await connection.OpenAsync(cancel);
            return connection;
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    /// <summary>By default, Npgsql reads the type catalog once for every address.</summary>
    private static NpgsqlDataSource WithBuiltInTypes(string settings) =>
        new NpgsqlDataSourceBuilder(settings).ConfigureTypeLoading(static t => t.EnableTypeLoading(false)).Build();
}
