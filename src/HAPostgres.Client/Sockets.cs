using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Npgsql;
using Npgsql.Internal;

namespace HAPostgres.Client;

/// <summary>
/// Shuts down the sockets whose peer has stopped acknowledging packets, so that a waiting command fails and can be retried through
/// another host. Npgsql alone waits for the command timeout, and Linux retransmits for about 15 minutes.
/// </summary>
/// <param name="limit">How long a peer may be silent. Zero turns the check off.</param>
/// <param name="silent">Receives the host and port of a silent peer.</param>
/// <param name="log">Reports an incompatible version of Npgsql.</param>
internal sealed class Sockets(TimeSpan limit, Action<string, int> silent, Log log)
{
    private readonly Dictionary<Socket, Peer> _open = [];
    private bool _isAccessible = true;

    /// <summary>Sends several keepalives within the limit, unless the application has configured them.</summary>
    public static void KeepAlive(NpgsqlConnectionStringBuilder text, TimeSpan limit)
    {
        bool isConfigured = text.TcpKeepAliveTime > 0 || (!text.TcpKeepAlive && text.ShouldSerialize("TCP Keepalive"));
        // Npgsql fails to connect if it cannot set the options, and a Unix socket does not have them.
        bool hasUnixSocket = (text.Host ?? "")
            .Split(',', StringSplitOptions.TrimEntries)
            .Any(static host => Path.IsPathRooted(host) || host.StartsWith('@'));
        if (limit <= TimeSpan.Zero || isConfigured || hasUnixSocket)
            return;
        int seconds = (int)Math.Ceiling(limit.TotalSeconds / 4);
        (text.TcpKeepAlive, text.TcpKeepAliveTime) = (true, seconds);
        if (text.TcpKeepAliveInterval == 0)
            text.TcpKeepAliveInterval = seconds;
    }

    /// <summary>Whether the socket is open and has received nothing. A server that ends an idle session sends an error or a FIN.</summary>
    public static bool IsQuiet(Socket socket)
    {
        try
        {
            return !socket.Poll(0, SelectMode.SelectRead);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            return false;
        }
    }

    /// <returns>The socket of an open connection, or null if it is not accessible.</returns>
    public Socket? Of(NpgsqlConnection connection)
    {
        try
        {
            return _isAccessible && ConnectorOf(connection) is { } connector ? SocketOf(connector) : null;
        }
        catch (MissingMemberException e)
        {
            _isAccessible = false;
            log.Deaf(e);
            return null;
        }
    }

    public void Watch(Socket socket, string host, int port)
    {
        if (!OperatingSystem.IsLinux() || limit <= TimeSpan.Zero)
            return;
        lock (_open)
        {
            if (_open.ContainsKey(socket))
                return;
            _open.Add(socket, new(host, port));
            if (_open.Count == 1)
                Execution.InBackground(CheckAsync);
        }
    }

    private async Task CheckAsync()
    {
        bool isAnyLeft;
        do
        {
            await Task.Delay(TimeSpan.FromSeconds(1)).ConfigureAwait(false);
            List<(Socket, Peer)> lost = [];
            lock (_open)
            {
                foreach ((Socket socket, Peer peer) in _open)
                {
                    if (!socket.Connected)
                        _open.Remove(socket);
                    else if (peer.IsLost(SilenceOf(socket), limit))
                        lost.Add((socket, peer));
                }
                isAnyLeft = _open.Count > 0;
            }
            foreach ((Socket socket, Peer peer) in lost)
            {
                silent(peer.Host, peer.Port);
                ShutDown(socket);
            }
        } while (isAnyLeft);
    }

    /// <summary>
    /// Makes every read and write fail, so that Npgsql discards the connection. The socket must not be disposed: Npgsql would fail to set
    /// its timeout, and would treat the connection as busy from then on.
    /// </summary>
    private static void ShutDown(Socket socket)
    {
        try
        {
            // When Npgsql closes the socket, Linux discards the unsent data instead of delivering it after the host returns.
            socket.LingerState = new(enable: true, seconds: 0);
            socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The connection has already ended.
        }
    }

    /// <summary>
    /// The time since the last packet from the peer, or null if no packet awaits acknowledgement. While the peer's receive window is
    /// closed, Linux sends probes up to two minutes apart, so the time alone does not indicate a failure.
    /// </summary>
    private static TimeSpan? SilenceOf(Socket socket)
    {
        const int IPPROTO_TCP = 6;
        const int TCP_INFO = 11;
        const int TCP_ESTABLISHED = 1;
        Span<byte> info = stackalloc byte[60];
        try
        {
            socket.GetRawSocketOption(IPPROTO_TCP, TCP_INFO, info);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The socket has been closed, or is a Unix socket.
            return null;
        }
        // Fields of struct tcp_info. Times are in milliseconds before now.
        (byte state, byte probes, uint unacked) = (info[0], info[3], MemoryMarshal.Read<uint>(info[24..]));
        uint sent = MemoryMarshal.Read<uint>(info[44..]);
        uint received = Math.Min(MemoryMarshal.Read<uint>(info[52..]), MemoryMarshal.Read<uint>(info[56..]));
        return state == TCP_ESTABLISHED && (probes > 0 || (unacked > 0 && sent < received)) ? TimeSpan.FromMilliseconds(received) : null;
    }

    private sealed record Peer(string Host, int Port)
    {
        private bool _wasWaiting;

        /// <summary>Requires two checks in a row, because one check can fall between a probe and its acknowledgement.</summary>
        public bool IsLost(TimeSpan? silence, TimeSpan limit)
        {
            bool isLost = _wasWaiting && silence > limit;
            _wasWaiting = silence is not null;
            return isLost;
        }
    }

    // Npgsql has no public access to its socket.
#pragma warning disable NPG9001
    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_Connector")]
    private static extern NpgsqlConnector? ConnectorOf(NpgsqlConnection connection);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_socket")]
    private static extern ref Socket SocketOf(NpgsqlConnector connector);
#pragma warning restore NPG9001
}
