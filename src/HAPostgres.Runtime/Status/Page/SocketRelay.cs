using System.Net;
using System.Net.Sockets;

namespace HAPostgres.Runtime.Status.Page;

/// <summary>Passes the connections of a unix socket on to a port of the loopback interface: HttpListener listens on ports alone.</summary>
internal static class SocketRelay
{
    /// <summary>Until it is cancelled. The socket is for its owner and its group.</summary>
    public static async Task RunAsync(string path, int port, CancellationToken cancel)
    {
        // That of a container that was killed.
        File.Delete(path);
        using Socket listener = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint(path));
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.GroupWrite);
        listener.Listen();
        while (true)
            _ = PassAsync(await listener.AcceptAsync(cancel), port, cancel);
    }

    private static async Task PassAsync(Socket accepted, int port, CancellationToken cancel)
    {
        await using NetworkStream proxy = new(accepted, ownsSocket: true);
        using TcpClient server = new() { NoDelay = true };
        try
        {
            await server.ConnectAsync(IPAddress.Loopback, port, cancel);
            NetworkStream page = server.GetStream();
            await Wait.FirstAsync(cancel, end => proxy.CopyToAsync(page, end), end => page.CopyToAsync(proxy, end));
        }
        catch (Exception e) when (e is IOException or SocketException or OperationCanceledException)
        {
            // One side is gone, which the other learns by the end of its connection.
        }
    }
}
