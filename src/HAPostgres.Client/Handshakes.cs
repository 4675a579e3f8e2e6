using System.Net;
using System.Net.Sockets;

namespace HAPostgres.Client;

/// <summary>
/// Tests an address with new TCP connections. The peer's kernel responds to them even if the server is busy, and they are not delayed by
/// the retransmission backoff of an existing connection.
/// </summary>
internal static class Handshakes
{
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(200);

    /// <summary>Starts attempts at short intervals, and returns true if none of them gets a response within the limit.</summary>
    public static async Task<bool> AreUnansweredAsync(IPEndPoint address, TimeSpan limit)
    {
        using CancellationTokenSource ended = new();
        List<Task<bool>> attempts = [];
        // Intervals are counted instead of measured, so that a stall of this process is not attributed to the peer.
        for (TimeSpan waited = TimeSpan.Zero; waited < limit && !IsAnswered(); waited += s_interval)
        {
            attempts.Add(RespondsAsync(address, ended.Token));
            await Task.Delay(s_interval).ConfigureAwait(false);
            // If the thread pool is starved, a timer can overtake the completion of an attempt.
            await Task.Yield();
        }
        bool isUnanswered = !IsAnswered();
        await ended.CancelAsync().ConfigureAwait(false);
        return isUnanswered;

        bool IsAnswered() => attempts.Exists(static a => a is { IsCompletedSuccessfully: true, Result: true });
    }

    private static async Task<bool> RespondsAsync(IPEndPoint address, CancellationToken cancel)
    {
        try
        {
            using Socket socket = new(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(address, cancel).ConfigureAwait(false);
            return true;
        }
        catch (SocketException e)
        {
            // A refusal is a response. A local error, such as a lack of file descriptors, is no evidence against the peer.
            return e.SocketErrorCode
                is not (SocketError.HostUnreachable or SocketError.HostDown or SocketError.NetworkUnreachable or SocketError.TimedOut);
        }
    }
}
