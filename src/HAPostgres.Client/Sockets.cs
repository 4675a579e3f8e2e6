using System.Net;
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
/// <param name="limit">How long a host may be silent. Zero turns the check off.</param>
/// <param name="silent">Receives the host and port of a silent peer.</param>
/// <param name="log">Reports an incompatible version of Npgsql.</param>
internal sealed class Sockets(TimeSpan limit, Action<string, int> silent, Log log)
{
    /// <summary>If its host responds, one socket may be silent for this multiple of the limit, which tolerates packet loss.</summary>
    private const int SingleSocketFactor = 4;

    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(100);

    private readonly Dictionary<Socket, Peer> _open = [];
    private readonly Dictionary<IPEndPoint, Task<bool>> _confirmations = [];
    private bool _isAccessible = true;

    /// <summary>Sends keepalives within the limit, unless the application has configured them.</summary>
    public static void KeepAlive(NpgsqlConnectionStringBuilder text, TimeSpan limit)
    {
        bool isConfigured = text.TcpKeepAliveTime > 0 || (!text.TcpKeepAlive && text.ShouldSerialize("TCP Keepalive"));
        // Npgsql fails to connect if it cannot set the options, and a Unix socket does not have them.
        bool hasUnixSocket = (text.Host ?? "").Split(',', StringSplitOptions.TrimEntries).Any(IsUnixSocket);
        if (limit <= TimeSpan.Zero || isConfigured || hasUnixSocket)
            return;
        int seconds = (int)Math.Ceiling(limit.TotalSeconds / 4);
        (text.TcpKeepAlive, text.TcpKeepAliveTime) = (true, seconds);
        if (text.TcpKeepAliveInterval == 0)
            text.TcpKeepAliveInterval = seconds;
    }

    public static bool IsUnixSocket(string host) => Path.IsPathRooted(host) || host.StartsWith('@');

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

    /// <summary>Whether the server has not ended the session. A socket that is in use also receives results.</summary>
    public static bool IsAlive(Socket socket, bool isInUse) =>
        IsQuiet(socket) || (OperatingSystem.IsLinux() && socket.ProtocolType == ProtocolType.Tcp ? StateOf(socket) is not null : isInUse);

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
            if (_open.ContainsKey(socket) || AddressOf(socket) is not { } address)
                return;
            _open.Add(socket, new(host, port, address));
            if (_open.Count == 1)
                Execution.InBackground(CheckAsync);
        }
    }

    /// <summary>Whether an address responds to nothing for the whole limit. If so, all of its sockets have been shut down.</summary>
    public Task<bool> IsLostAsync(IPEndPoint address)
    {
        if (limit <= TimeSpan.Zero)
            return Task.FromResult(false);
        lock (_open)
        {
            if (!_confirmations.TryGetValue(address, out Task<bool>? running))
                _confirmations[address] = running = Task.Run(() => ConfirmAsync(address));
            return running;
        }
    }

    private async Task<bool> ConfirmAsync(IPEndPoint address)
    {
        bool isUnanswered = !IsHeard(address, s_interval) && await Handshakes.AreUnansweredAsync(address, limit).ConfigureAwait(false);
        KeyValuePair<Socket, Peer>[] lost;
        lock (_open)
        {
            _confirmations.Remove(address);
            // A server whose listen queue is full ignores new connections, but serves the existing ones.
            if (!isUnanswered || IsHeard(address, limit))
                return false;
            lost = [.. _open.Where(s => s.Value.Address.Equals(address))];
        }
        // The hosts are left first, so that the retry of a failed command avoids them.
        foreach ((string host, int port) in lost.Select(static s => (s.Value.Host, s.Value.Port)).Distinct())
            silent(host, port);
        foreach ((Socket socket, _) in lost)
            ShutDown(socket);
        return true;
    }

    private bool IsHeard(IPEndPoint address, TimeSpan within)
    {
        lock (_open)
            return _open.Any(s => s.Value.Address.Equals(address) && StateOf(s.Key)?.Silence < within);
    }

    private async Task CheckAsync()
    {
        bool isAnyLeft;
        do
        {
            await Task.Delay(s_interval).ConfigureAwait(false);
            lock (_open)
            {
                foreach ((Socket socket, Peer peer) in _open)
                {
                    if (socket.Connected)
                        Check(socket, peer);
                    else
                        _open.Remove(socket);
                }
                isAnyLeft = _open.Count > 0;
            }
        } while (isAnyLeft);
    }

    private void Check(Socket socket, Peer peer)
    {
        if (StateOf(socket) is not { IsWaiting: true, Silence: var silence } || silence < s_interval)
        {
            peer.Waited = TimeSpan.Zero;
            return;
        }
        // The first check can fall between a packet and its acknowledgement.
        if (peer.Waited > TimeSpan.Zero)
            _ = IsLostAsync(peer.Address);
        if (peer.Waited >= limit && silence > SingleSocketFactor * limit)
            ShutDown(socket);
        peer.Waited += s_interval;
    }

    /// <returns>Null if the socket has been closed, or is a Unix socket.</returns>
    private static IPEndPoint? AddressOf(Socket socket)
    {
        try
        {
            return socket.RemoteEndPoint as IPEndPoint;
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            return null;
        }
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
    /// The time since the last packet from the peer, and whether a packet awaits acknowledgement. While the peer's receive window is
    /// closed, Linux sends probes up to two minutes apart, so the time alone does not indicate a failure.
    /// </summary>
    /// <returns>Null if the connection has ended.</returns>
    private static (TimeSpan Silence, bool IsWaiting)? StateOf(Socket socket)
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
            return null;
        }
        // Fields of struct tcp_info. Times are in milliseconds before now.
        (byte state, byte probes, uint unacked) = (info[0], info[3], MemoryMarshal.Read<uint>(info[24..]));
        uint sent = MemoryMarshal.Read<uint>(info[44..]);
        uint received = Math.Min(MemoryMarshal.Read<uint>(info[52..]), MemoryMarshal.Read<uint>(info[56..]));
        return state == TCP_ESTABLISHED ? (TimeSpan.FromMilliseconds(received), probes > 0 || (unacked > 0 && sent < received)) : null;
    }

    private sealed record Peer(string Host, int Port, IPEndPoint Address)
    {
        /// <summary>For how long consecutive checks have found the socket waiting for an acknowledgement.</summary>
        public TimeSpan Waited { get; set; }
    }

    // Npgsql has no public access to its socket.
#pragma warning disable NPG9001
    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_Connector")]
    private static extern NpgsqlConnector? ConnectorOf(NpgsqlConnection connection);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_socket")]
    private static extern ref Socket SocketOf(NpgsqlConnector connector);
#pragma warning restore NPG9001
}
