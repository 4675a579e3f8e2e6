using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;

namespace HAPostgres.Client;

/// <summary>What can happen to a COMMIT on its way.</summary>
internal enum Loss
{
    None,

    /// <summary>It arrives, and its answer does not.</summary>
    Answer,

    /// <summary>It does not arrive.</summary>
    Request,

    /// <summary>It arrives when the client has already lost its connection.</summary>
    Late,

    /// <summary>It arrives, and the process that serves it is killed before its answer is.</summary>
    Server,
}

/// <summary>A host's port, which leads to whoever leads.</summary>
internal sealed class Relay : IDisposable
{
    private readonly HashSet<TcpClient> _open = [];
    private readonly TcpListener _listener;
    private int _leader;
    private int _lost;
    private Loss _next;

    /// <param name="port">A reserved port if clients still connect after the relay is disposed.</param>
    public Relay(int port = 0)
    {
        _listener = new(IPAddress.Loopback, port);
        _listener.Start();
        Port = ((IPEndPoint)_listener.LocalEndpoint).Port;
        _ = AcceptAsync();
    }

    public int Port { get; }

    /// <summary>What happens to the next COMMIT; once.</summary>
    public Loss Next
    {
        get => _next;
        set => _next = value;
    }

    /// <summary>The process of PostgreSQL that <see cref="Loss.Server"/> kills.</summary>
    public int Backend { get; set; }

    /// <summary>How many were lost.</summary>
    public int Lost => _lost;

    /// <summary>
    /// Receives everything that the server has sent on a connection since its session was last idle, as Latin-1 text. If it returns true,
    /// the connection is closed and the client does not receive the latest part.
    /// </summary>
    public Predicate<string>? LosesResponse { get; init; }

    /// <summary>The ReadyForQuery message of a session that is not in a transaction.</summary>
    public const string Idle = "Z\0\0\0\u0005I";

    /// <summary>The leader's port, or 0 while there is none. Sessions to the one before end.</summary>
    public int Leader
    {
        get => _leader;
        set
        {
            lock (_open)
            {
                _leader = value;
                foreach (TcpClient client in _open)
                    client.Dispose();
                _open.Clear();
            }
        }
    }

    /// <summary>Routes new sessions to another port, and keeps the existing ones.</summary>
    public void Route(int port) => _leader = port;

    /// <summary>Packets from clients are dropped and nobody is told, as when a host loses its network.</summary>
    public void CutOff()
    {
        // What the clients have received they have acknowledged by then; else it would be sent to them again.
        Thread.Sleep(200);
        DropPackets(SO_ATTACH_FILTER);
    }

    /// <summary>Drops the packets of the existing connections, and accepts new ones.</summary>
    public void CutOffSessions() => DropPackets(SO_ATTACH_FILTER, listener: false);

    /// <summary>Ignores new connections, as with a full listen queue, and serves the existing ones.</summary>
    public void CutOffListener() => DropPackets(SO_ATTACH_FILTER, sessions: false);

    public void Return()
    {
        // Linux refuses to detach a filter from a socket that has none.
        DropPackets(SO_ATTACH_FILTER);
        DropPackets(SO_DETACH_FILTER);
    }

    private const int SOL_SOCKET = 1;
    private const int SO_ATTACH_FILTER = 26;
    private const int SO_DETACH_FILTER = 27;

    /// <summary>"Keep 0 bytes": a filter of one instruction that Linux runs on each packet.</summary>
    private static readonly ulong[] s_nothing = GC.AllocateUninitializedArray<ulong>(1, pinned: true);

    static Relay() => s_nothing[0] = 6;

    private void DropPackets(int option, bool sessions = true, bool listener = true)
    {
        Span<nint> filter = [s_nothing.Length, Marshal.UnsafeAddrOfPinnedArrayElement(s_nothing, 0)];
        lock (_open)
        {
            foreach (Socket socket in _open.Where(_ => sessions).Select(static c => c.Client).Concat(listener ? [_listener.Server] : []))
                socket.SetRawSocketOption(SOL_SOCKET, option, MemoryMarshal.AsBytes(filter));
        }
    }

    private async Task AcceptAsync()
    {
        while (true)
        {
            try
            {
                _ = ServeAsync(await _listener.AcceptTcpClientAsync());
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                return;
            }
        }
    }

    private async Task ServeAsync(TcpClient client)
    {
        using TcpClient server = new() { NoDelay = true };
        using (client)
        {
            client.NoDelay = true;
            try
            {
                int leader;
                lock (_open)
                {
                    leader = _leader;
                    _open.Add(client);
                }
                await server.ConnectAsync(IPAddress.Loopback, leader);
                StrongBox<bool> isLost = new();
                Task responses = CopyAsync(server.GetStream(), client.GetStream(), isLost);
                Task requests = ForwardAsync(client, server, responses, isLost);
                await Task.WhenAny(responses, requests);
                // Closing the connection earlier would let the backend exit before it is killed.
                if (isLost.Value)
                    await requests;
            }
            catch (Exception e) when (e is IOException or SocketException or ObjectDisposedException or ArgumentOutOfRangeException)
            {
                // One of the two has ended.
            }
            lock (_open)
                _open.Remove(client);
        }
    }

    private async Task ForwardAsync(TcpClient client, TcpClient server, Task responses, StrongBox<bool> isLost)
    {
        byte[] buffer = new byte[65536];
        NetworkStream requests = client.GetStream();
        while (await requests.ReadAsync(buffer) is > 0 and int length)
        {
            bool commits = Encoding.ASCII.GetString(buffer, 0, length).Contains("COMMIT\0", StringComparison.Ordinal);
            Loss loss = commits ? Interlocked.Exchange(ref _next, Loss.None) : Loss.None;
            if (loss != Loss.None)
            {
                isLost.Value = true;
                Interlocked.Increment(ref _lost);
            }
            if (loss is Loss.Request or Loss.Late)
            {
                requests.Socket.Close(0);
                await Task.Delay(300);
            }
            if (loss == Loss.Request)
                return;
            await server.GetStream().WriteAsync(buffer.AsMemory(0, length));
            if (loss == Loss.Server)
                Kill();
            if (loss != Loss.None)
            {
                // A client that noticed the loss earlier could resolve the transaction before its COMMIT runs.
                await responses;
                requests.Socket.Close(0);
                return;
            }
        }
    }

    /// <summary>Before, in and after the moment in which the transaction commits.</summary>
    private void Kill()
    {
        using var server = Process.GetProcessById(Backend);
        TimeSpan moment = Random.Shared.NextDouble() * TimeSpan.FromMilliseconds(5);
        for (var since = Stopwatch.StartNew(); since.Elapsed < moment; )
            Thread.SpinWait(10);
        server.Kill();
    }

    private async Task CopyAsync(NetworkStream from, NetworkStream to, StrongBox<bool> isLost)
    {
        try
        {
            byte[] buffer = new byte[65536];
            string sent = "";
            while (await from.ReadAsync(buffer) is > 0 and int length && !isLost.Value)
            {
                if (LosesResponse is not null)
                {
                    sent = (sent.EndsWith(Idle, StringComparison.Ordinal) ? "" : sent) + Encoding.Latin1.GetString(buffer, 0, length);
                    if (LosesResponse(sent))
                        return;
                }
                await to.WriteAsync(buffer.AsMemory(0, length));
            }
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            // As above.
        }
    }

    public void Dispose()
    {
        _listener.Stop();
        Leader = 0;
    }
}
