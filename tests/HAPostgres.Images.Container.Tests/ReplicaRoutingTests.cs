using System.Text.RegularExpressions;

namespace HAPostgres.Images.Tests;

/// <summary>The rendered sections of port 5001 in the real HAProxy, before two servers that send their names.</summary>
public class ReplicaRoutingTests
{
    private const string Functions = """
        import socket, socketserver, threading, time
        class Named(socketserver.BaseRequestHandler):
            def handle(self):
                while self.request.recv(1):
                    self.request.sendall(self.server.name)
        for name, port in (b'a', 2001), (b'b', 2002):
            server = socketserver.ThreadingTCPServer(('127.0.0.1', port), Named)
            server.name, server.daemon_threads = name, True
            threading.Thread(target=server.serve_forever, daemon=True).start()
        def admin(command):
            with socket.create_connection(('127.0.0.1', 9999)) as connection:
                connection.sendall(f'{command}\n'.encode())
                return connection.makefile().read()
        def ask(connection):
            connection.sendall(b'?')
            return connection.recv(1).decode()
        def connect(client):
            return socket.create_connection(('127.0.0.1', 5001), 30, (f'127.0.1.{client}', 0))

        """;

    [Fact]
    public async Task A_client_stays_on_its_replica_while_other_clients_use_the_one_that_returned() =>
        Assert.Equal(
            "a\na b\n",
            await Run(
                """
                admin('set server replicas/b state maint')
                sessions = [connect(client) for client in range(1, 21)]
                assert {ask(session) for session in sessions} == {'a'}
                admin('set server replicas/b state ready')
                print(*{ask(connect(client)) for client in range(1, 21)})
                print(*sorted({ask(connect(client)) for client in range(21, 41)}))
                """
            )
        );

    /// <summary>HAProxy reports when it would close the session, so the test does not wait for that.</summary>
    [Fact]
    public async Task A_silent_session_lasts_for_weeks() =>
        Assert.Matches(
            "^2[34]d",
            await Run(
                """
                session = connect(1)
                ask(session)
                # The task first wakes up for the expired inspect-delay.
                time.sleep(3.5)
                print(*(line.split(' exp=')[-1] for line in admin('show sess').splitlines() if 'be=replicas' in line))
                """
            )
        );

    private static async Task<string> Run(string script)
    {
        string frontend = Regex.Match(Example.Text("haproxy/haproxy.cfg"), "(?s)\nfrontend replicas-clients\n.*?\n\n").Value;
        string configuration = $"""
            global
              stats socket 127.0.0.1:9999 level admin
            defaults
            {Regex.Replace(RenderedProxy.Defaults, " resolvers swarm .*|  log .*", "")}
            {Regex.Replace(frontend, "  use_backend primary .*", "")}
            backend replicas
            {RenderedProxy.Backend("replicas")}
              server a 127.0.0.1:2001
              server b 127.0.0.1:2002

            """;
        await using Companion proxy = await RenderedProxy.Start(configuration);
        (int code, string output) = await ToolImage.Run(
            $"hapostgres/patroni:{ProductVersion.Text}-pg17",
            "python3 /test/run.py",
            new Dictionary<string, string> { ["/test/run.py"] = Functions + script },
            proxy.Options
        );
        Assert.True(code == 0, output);
        return output;
    }
}
