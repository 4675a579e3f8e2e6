using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using HAPostgres.Runtime.Ssh;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>A real sshd on loopback. Its sessions run the real Docker CLI against a minimal engine.</summary>
internal sealed class SshServer : IDisposable
{
    public const string NodeId = "node2";

    private const string Sshd = "/usr/sbin/sshd";

    private readonly string _directory = Directory.CreateTempSubdirectory("hapg").FullName;
    private readonly Socket _engine = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
    private readonly int _port = TestPorts.Reserve();
    private Process _sshd;
    private int _connections;

    /// <param name="setting">A line of sshd_config.</param>
    public SshServer(string setting = "")
    {
        Assert.SkipUnless(File.Exists(Sshd), "openssh-server is not installed");
        if (Environment.IsPrivilegedProcess)
            Directory.CreateDirectory("/run/sshd");
        using (Process keygen = Process.Start("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", PathOf("key")]))
            keygen.WaitForExit();
        File.WriteAllText(PathOf("known_hosts"), $"[127.0.0.1]:{_port} {File.ReadAllText(PathOf("key.pub"))}");
        File.WriteAllText(
            PathOf("ssh_config"),
            $"IdentityFile {PathOf("key")}\nIdentityAgent none\nUserKnownHostsFile {PathOf("known_hosts")}\n"
        );
        File.WriteAllText(
            PathOf("sshd_config"),
            $"""
            {setting}
            ListenAddress 127.0.0.1:{_port}
            HostKey {PathOf("key")}
            AuthorizedKeysFile {PathOf("key.pub")}
            AuthenticationMethods publickey
            KexAlgorithms curve25519-sha256
            SetEnv HOME={_directory}
            StrictModes no
            PidFile none
            """
        );
        _engine.Bind(new UnixDomainSocketEndPoint(PathOf("docker.sock")));
        _engine.Listen();
        _ = Task.Run(AcceptAsync);
        _sshd = Listen();
    }

    public SshHost Host
    {
        get
        {
            SshHost host = SshHost.Parse($"ssh://{Environment.UserName}@{IPAddress.Loopback}:{_port}{PathOf("docker.sock")}");
            return host with { Login = ["-F", PathOf("ssh_config"), .. host.Login] };
        }
    }

    /// <summary>The number of open connections to the engine.</summary>
    public int Connections => Volatile.Read(ref _connections);

    public int Port => _port;

    public string PathOf(string name) => Path.Combine(_directory, name);

    public void Stop()
    {
        _sshd.Kill(entireProcessTree: true);
        _sshd.WaitForExit();
    }

    public void Restart()
    {
        _sshd.Dispose();
        _sshd = Listen();
    }

    public void Dispose()
    {
        Stop();
        _sshd.Dispose();
        _engine.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    private Process Listen()
    {
        Process sshd = Process.Start(
            new ProcessStartInfo(Sshd, ["-D", "-e", "-f", PathOf("sshd_config")]) { RedirectStandardError = true }
        )!;
        Assert.Contains("Server listening", sshd.StandardError.ReadLine(), StringComparison.Ordinal);
        return sshd;
    }

    private async Task AcceptAsync()
    {
        while (true)
            _ = ServeAsync(await _engine.AcceptAsync());
    }

    // An exec echoes its input, and an upload is rejected without being read.
    private async Task ServeAsync(Socket client)
    {
        Interlocked.Increment(ref _connections);
        try
        {
            await using NetworkStream stream = new(client, ownsSocket: true);
            using StreamReader reader = new(stream, Encoding.Latin1);
            while (await reader.ReadLineAsync() is { } request)
            {
                if (request.Contains("/images/load", StringComparison.Ordinal))
                {
                    await stream.WriteAsync("HTTP/1.1 500 Error\r\nContent-Length: 13\r\n\r\nno space left"u8.ToArray());
                    client.Shutdown(SocketShutdown.Send);
                    await stream.CopyToAsync(Stream.Null);
                    return;
                }
                await SkipRequestAsync(reader);
                if (request.Contains("/exec/", StringComparison.Ordinal))
                {
                    await stream.WriteAsync("HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n"u8.ToArray());
                    await stream.CopyToAsync(stream);
                    return;
                }
                string body = request.Contains("_ping", StringComparison.Ordinal) ? "" : $$"""{ "Swarm": { "NodeID": "{{NodeId}}" } }""";
                await stream.WriteAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 200 OK\r\nContent-Length: {body.Length}\r\n\r\n{body}"));
            }
        }
        finally
        {
            Interlocked.Decrement(ref _connections);
        }
    }

    private static async Task SkipRequestAsync(StreamReader reader)
    {
        int length = 0;
        while (await reader.ReadLineAsync() is { Length: > 0 } header)
        {
            if (header.Split(": ") is ["Content-Length", var value])
                length = int.Parse(value, CultureInfo.InvariantCulture);
            else if (header == "Transfer-Encoding: chunked")
                length = -1;
        }
        // A chunked JSON body ends with an empty line, like the headers.
        if (length < 0)
            await SkipRequestAsync(reader);
        else if (length > 0)
            await reader.ReadBlockAsync(new char[length].AsMemory());
    }
}
