namespace HAPostgres.Images.Tests;

/// <summary>A busy host answers late. Marked down, its leader would lose all sessions though nothing has failed.</summary>
public class SlowLeaderTests
{
    /// <summary>Patroni's port on two hosts: one needs 1.5 s for TLS, and the other says at once that it does not lead.</summary>
    private const string Members = """
        import socket, ssl, threading, time
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain('/run/secrets/patroni.crt', '/run/secrets/patroni.key')
        def answer(connection, delay, status):
            try:
                time.sleep(delay)
                connection = tls.wrap_socket(connection, server_side=True)
                connection.recv(4096)
                connection.sendall(b'HTTP/1.0 %d x\r\n\r\n{"state": "running", "xlog": {"location": 1}}' % status)
                connection.close()
            except OSError:
                pass
        def serve(port, delay, status):
            listener = socket.create_server(('127.0.0.1', port))
            while True:
                threading.Thread(target=answer, args=(listener.accept()[0], delay, status)).start()
        threading.Thread(target=serve, args=(8101, 0, 503)).start()
        serve(8100, 1.5, 200)
        """;

    [LongFact]
    public async Task A_leader_whose_host_is_busy_keeps_its_sessions()
    {
        Dictionary<string, string> files = new()
        {
            ["/test/haproxy.cfg"] = $"""
                defaults
                {RenderedProxy.Defaults.Replace("resolvers swarm resolve-prefer ipv4 init-addr none", "", StringComparison.Ordinal)}
                frontend clients
                  bind 127.0.0.1:5000
                  default_backend primary
                backend primary
                {RenderedProxy.Backend("primary")}
                  server busy 127.0.0.1:5432 check port 8100 check-ssl verify none
                  server other 127.0.0.1:5432 check port 8101 check-ssl verify none

                """,
        };
        await using Companion patroni = await Companion.Start(
            $"hapostgres/patroni:{ProductVersion.Text}-pg17",
            Certificates.Files(Example.Topology),
            "python3",
            "-c",
            Members
        );

        (int code, string output) = await ToolImage.Run(
            $"hapostgres/haproxy:{ProductVersion.Text}",
            """
            until (: </dev/tcp/127.0.0.1/8100) 2>/dev/null; do sleep 0.1; done
            timeout 12 haproxy -f /test/haproxy.cfg >/tmp/log 2>&1
            grep -o 'Server primary/[a-z]* is DOWN' /tmp/log || cat /tmp/log
            """,
            files,
            patroni.Options
        );

        Assert.True(code == 0, output);
        Assert.Equal("Server primary/other is DOWN", output.Trim());
    }
}
