using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace HAPostgres;

/// <summary>Ports for servers that start later, restart or stay down. A listener that stays open can use port 0 instead.</summary>
internal static class TestPorts
{
    // Below the default ephemeral ranges of Linux, macOS and Windows, so that the kernel does not assign them to other sockets.
    private const int First = 20000;
    private const int Last = 32767;

    private static readonly ConcurrentBag<Socket> s_reservations = [];
    private static int s_previous = First - 1;

    /// <summary>Reserves an unused TCP port until this process exits. The UDP port of that number is the lock between processes.</summary>
    public static int Reserve()
    {
        while (Interlocked.Increment(ref s_previous) is <= Last and int port)
        {
            Socket reservation = new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
            using Socket probe = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                reservation.Bind(new IPEndPoint(IPAddress.Loopback, port));
                probe.Bind(new IPEndPoint(IPAddress.Any, port));
                s_reservations.Add(reservation);
                return port;
            }
            catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse)
            {
                reservation.Dispose();
            }
        }
        throw new InvalidOperationException($"All ports from {First} to {Last} are in use.");
    }
}
