using System.Net;
using System.Net.Sockets;

namespace HAPostgres.Runtime.Ssh;

/// <summary>Forwards loopback ports through one SSH login, so that a new connection does not wait for another login.</summary>
internal sealed class SshTunnel(SshConnection connection, Dictionary<DnsEndPoint, int> ports) : IDisposable
{
    // Overrides ~/.ssh/config: a shared master would keep the ports open, and the user's own forwardings may already be in use.
    private static readonly string[] s_options =
    [
        "-oControlPath=none",
        "-oClearAllForwardings=no",
        "-oExitOnForwardFailure=no",
        "-oLogLevel=INFO",
    ];

    /// <param name="prohibited">Called the first time that the server's policy rejects a forwarded connection.</param>
    /// <exception cref="DeployException">The login failed.</exception>
    public static async Task<SshTunnel> OpenAsync(
        SshHost host,
        IEnumerable<DnsEndPoint> targets,
        Action prohibited,
        CancellationToken cancel
    )
    {
        using Reservations reservations = new();
        var ports = targets.Distinct().ToDictionary(static t => t, _ => reservations.Add());
        // Only Linux lets ssh listen on a reserved port. Both sockets have SO_REUSEADDR, and the reservation does not listen.
        if (!OperatingSystem.IsLinux())
            reservations.Dispose();
        string[] options = [.. s_options, .. ports.Select(static p => $"-L127.0.0.1:{p.Value}:[{p.Key.Host}]:{p.Key.Port}")];
        SshConnection connection = await SshConnection.OpenAsync(host, options, CancellationToken.None, cancel);
        connection.OnError = line =>
        {
            if (!line.Contains("administratively prohibited", StringComparison.Ordinal))
                return;
            connection.OnError = null;
            prohibited();
        };
        return new SshTunnel(connection, ports);
    }

    /// <returns>The loopback port, or null if the tunnel does not include the target or has closed.</returns>
    public int? PortOf(DnsEndPoint target) => !connection.HasExited && ports.TryGetValue(target, out int port) ? port : null;

    public void Dispose() => connection.Dispose();

    /// <summary>ssh cannot choose local ports. Bound sockets keep the system from assigning the chosen ones during the login.</summary>
    private sealed class Reservations : IDisposable
    {
        private readonly List<Socket> _sockets = [];

        public int Add()
        {
            Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            _sockets.Add(socket);
            socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
            return ((IPEndPoint)socket.LocalEndPoint!).Port;
        }

        public void Dispose() => _sockets.ForEach(static socket => socket.Dispose());
    }
}
