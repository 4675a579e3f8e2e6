using System.Text.RegularExpressions;

namespace HAPostgres.Images.Tests;

/// <summary>Which member a proxy leads a new client to while more than one counts as the leader.</summary>
public class LeaderChoiceTests
{
    /// <summary>
    /// Three members on addresses of their own. The second one leads; once a client has said "lose" to it, it is silent and the third one
    /// leads. After "timeline N", the third one also claims to lead, on that timeline. With 0, it is too busy to report one.
    /// The second one is on timeline 5.
    /// </summary>
    private const string Members = """
        import http.server, socketserver, threading
        lost = threading.Event()
        timelines = {'127.0.0.2': 5}
        def serve(address):
            class Patroni(http.server.BaseHTTPRequestHandler):
                def do_GET(self):
                    if lost.is_set() and address == '127.0.0.2':
                        threading.Event().wait()
                    leads = address == '127.0.0.3' if lost.is_set() else address in timelines
                    self.send_response(200 if leads or self.path == '/liveness' else 503)
                    self.end_headers()
                    if timeline := timelines.get(address, 6 if leads else 1):
                        self.wfile.write(b'{"role": "primary", "xlog": {"location": 100663776}, "timeline": %d}' % timeline)
                    else:
                        self.wfile.write(b'{"state": "unknown", "role": "primary"}')
                do_OPTIONS = do_GET
            class Postgres(socketserver.StreamRequestHandler):
                def handle(self):
                    said = self.rfile.readline()
                    if not lost.is_set() or address != '127.0.0.2':
                        self.wfile.write(address.encode() + b'\n')
                    if said == b'lose\n':
                        lost.set()
                    elif said.startswith(b'timeline '):
                        timelines['127.0.0.3'] = int(said.split()[1])
            patroni = http.server.ThreadingHTTPServer((address, 8008), Patroni)
            postgres = socketserver.ThreadingTCPServer((address, 5432), Postgres)
            for server in patroni, postgres:
                threading.Thread(target=server.serve_forever).start()
        for address in '127.0.0.1', '127.0.0.2', '127.0.0.3':
            serve(address)
        """;

    private const string Ask = """
        ask() {
          local answer=
          until exec 3<>/dev/tcp/127.0.0.1/5000; do sleep 0.01; done 2>/dev/null
          echo "$2" >&3
          read -r answer <&3
          echo "$1 $answer"
        }
        """;

    private const string UntilOneLeader = """
        until grep --quiet 'primary/patroni-node1 is DOWN' /tmp/log && grep --quiet 'primary/patroni-node3 is DOWN' /tmp/log; do
          sleep 0.1
        done 2>/dev/null
        """;

    /// <summary>HAProxy looks again at the end of a time only, which was once longer than a client that comes later needs.</summary>
    [LongFact]
    public async Task The_first_client_gets_to_the_leader_before_one_that_comes_when_the_checks_are_over()
    {
        string output = await RunAsync(
            """
            ask first &
            first=$!
            sleep 2
            ask second
            wait "$first"
            """
        );

        Assert.Equal("first 127.0.0.2\nsecond 127.0.0.2\n", output);
    }

    /// <summary>Several checks of a lost leader must fail before its sessions end. New clients once waited for that, too.</summary>
    [Fact]
    public async Task A_new_client_gets_to_the_next_leader_while_the_lost_one_still_counts_as_up()
    {
        string output = await RunAsync(
            """
            sleep 2
            ask old lose
            until answer=$(ask new) && [[ $answer != "new " ]]; do sleep 0.1; done
            grep 'primary/patroni-node2 is DOWN' /tmp/log
            echo "$answer"
            """
        );

        Assert.Equal("old 127.0.0.2\nnew 127.0.0.3\n", output);
    }

    [Theory]
    [InlineData(6, "127.0.0.3")]
    [InlineData(4, "127.0.0.2")]
    [InlineData(5, "")]
    [InlineData(0, "")]
    public async Task Of_two_leaders_only_one_on_a_later_timeline_gets_new_clients(int timeline, string chosen)
    {
        string output = await RunAsync(
            $$"""
            {{UntilOneLeader}}
            ask old 'timeline {{timeline}}'
            until grep --quiet 'primary/patroni-node3 is UP' /tmp/log; do sleep 0.1; done
            for client in 1 2 3; do ask new 2>/dev/null; done | sort --unique
            """
        );

        Assert.Equal($"old 127.0.0.2\nnew {chosen}\n", output);
    }

    /// <summary>The second member keeps passing its check, so only the later timeline can end its session.</summary>
    [Theory]
    [InlineData(6, "closed")]
    [InlineData(5, "127.0.0.2")]
    [InlineData(0, "127.0.0.2")]
    public async Task A_session_on_a_former_leader_is_closed_when_a_later_one_serves(int timeline, string answer)
    {
        string output = await RunAsync(
            $$"""
            {{UntilOneLeader}}
            exec 4<>/dev/tcp/127.0.0.1/5000
            printf 'unfinished line' >&4
            ask old 'timeline {{timeline}}'
            until grep --quiet 'primary/patroni-node3 is UP' /tmp/log; do sleep 0.1; done
            sleep 1
            (echo >&4; read -r answer <&4 && echo "$answer") 2>/dev/null || echo closed
            """,
            $"-f {RenderedProxy.Scripts}"
        );

        Assert.Equal($"old 127.0.0.2\n{answer}\n", output);
    }

    [Fact]
    public async Task An_address_at_its_limit_is_rejected_and_logged()
    {
        int limit = Example.Topology.HAProxy.MaxConnectionsPerSource;

        string output = await RunAsync(
            $$"""
            until (: </dev/tcp/127.0.0.1/5000) 2>/dev/null; do sleep 0.1; done
            until grep --quiet source-limit /tmp/log; do
              (for i in {0..{{limit}}}; do exec {held}<>/dev/tcp/127.0.0.1/5000; done; sleep 1) 2>/dev/null
            done
            grep --max-count=1 '^source-limit' /tmp/log
            """,
            $"-f {RenderedProxy.Scripts}"
        );

        Assert.StartsWith("source-limit: 127.0.0.1 has reached the limit of primary-clients ", output, StringComparison.Ordinal);
    }

    private static async Task<string> RunAsync(string script, string options = "")
    {
        // Without TLS and the swarm's names.
        string settings = Example.Text("haproxy/haproxy.cfg");
        settings = settings[..settings.IndexOf("# --- Read-only status", StringComparison.Ordinal)];
        settings = Regex.Replace(settings, @"patroni-node(\d)\.\S+?:", "127.0.0.$1:");
        settings = Regex.Replace(settings, " resolvers swarm .*| (check-)?ssl verify required .*", "");
        await using Companion members = await Companion.Start(
            $"hapostgres/patroni:{ProductVersion.Text}-pg17",
            new Dictionary<string, string>(),
            "python3",
            "-c",
            Members
        );
        (int code, string output) = await ToolImage.Run(
            $"hapostgres/haproxy:{ProductVersion.Text}",
            $"""
            until (: </dev/tcp/127.0.0.3/8008) 2>/dev/null; do sleep 0.1; done
            haproxy -f /test/haproxy.cfg {options} >/tmp/log 2>&1 &
            {Ask}
            {script}
            """,
            new Dictionary<string, string> { ["/test/haproxy.cfg"] = settings },
            members.Options
        );
        Assert.True(code == 0, output);
        return output;
    }
}
