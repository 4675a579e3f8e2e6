using System.Text.RegularExpressions;

namespace HAPostgres.Images.Tests;

/// <summary>Runs a script with the images' PgBouncer and HAProxy, and two real servers. Only Patroni's responses are simulated.</summary>
internal static class PoolerWithTwoServers
{
    private const string Servers = """
        set -u
        die() { echo "FAILED: $*"; tail -n 15 /tmp/*.log; exit 1; }
        within() { local end=$((SECONDS + 60)); until "$@"; do ((SECONDS < end)) || return 1; sleep 0.1; done; }
        export PGPASSWORD=role_odoo
        pool="host=127.0.0.1 port=6432 user=odoo sslmode=require"
        # The address of the server behind the pooler.
        ask() { psql -XAtq "$pool dbname=${1-odoo}" -c 'SELECT host(inet_server_addr())' 2>&1; }
        answers() { [[ $(ask) == "$1" ]]; }
        sleeps() { psql -XAtq "host=${1-127.0.0.2} user=odoo" -c 'SELECT wait_event FROM pg_stat_activity' | grep -q PgSleep; }
        leads() { echo "$1" >/tmp/leads; }
        # The replicas that may serve.
        reads() { echo "$1" >/tmp/reads; }

        initdb -N --pgdata=/tmp/a --auth=scram-sha-256 --username=postgres --pwfile=<(echo postgres) >/dev/null
        cp /run/secrets/server.crt /tmp/a/ && install -m 600 /run/secrets/server.crt.key /tmp/a/server.key
        cat >>/tmp/a/postgresql.conf <<END
        ssl = on
        unix_socket_directories = '/tmp'
        END
        start() { pg_ctl --pgdata="/tmp/$1" --log="/tmp/$1.log" --wait start -o "-c listen_addresses=$2" >/dev/null || die "no server $1"; }
        start a 127.0.0.2
        PGPASSWORD=postgres /usr/local/bin/post-bootstrap "host=/tmp user=postgres dbname=postgres" >/dev/null || die "not made"
        pg_ctl --pgdata=/tmp/a --wait stop >/dev/null
        cp -r /tmp/a /tmp/b
        start a 127.0.0.2
        sed -i "s#'/tmp'#''#" /tmp/b/postgresql.conf
        start b 127.0.0.3
        leads a
        reads b
        cat >/tmp/patroni.py <<END
        import http.server, sys, threading
        class Answer(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.answer('/tmp/leads')
            def do_OPTIONS(self):
                self.answer('/tmp/reads')
            def answer(self, path):
                with open(path) as file:
                    named = self.server.name in file.read().split()
                self.send_response(200 if named else 503)
                self.end_headers()
                self.wfile.write(b'{"xlog": {"location": 1}, "timeline": %d}' % (' ab'.index(self.server.name)))
            def log_message(self, *_):
                pass
        for name, address in (('a', '127.0.0.2'), ('b', '127.0.0.3')):
            server = http.server.ThreadingHTTPServer((address, 8008), Answer)
            server.name = name
            threading.Thread(target=server.serve_forever).start()
        END
        # No member has passed a check yet. PgBouncer would reject the second client with the error of the first one's server login.
        ask >/dev/null &
        sleep 0.5
        ask >/tmp/early.log &
        early=$!
        sleep 0.5
        python3 /tmp/patroni.py &
        within answers 127.0.0.2 || die "the pooler does not lead to the leader: $(ask)"

        """;

    /// <summary>What the proxy has for reads, with the test's servers in place of the members.</summary>
    private static string ReadPools(string proxy)
    {
        string sections = Regex.Match(proxy, "(?s)\nfrontend pool-reads\n.*?\nbackend pool-replicas\n.*?\n\n").Value;
        string leader = Regex.Match(proxy, "(?s)\nbackend pool\n.*?\n\n").Value;
        return $"""
            backend members
              server a 127.0.0.2:8008 check
              server b 127.0.0.3:8008 check
            backend replicas
              option httpchk OPTIONS /
              server a 127.0.0.2:5432 check port 8008
              server b 127.0.0.3:5432 check port 8008
            {Regex.Replace(leader + sections, @"(?m)(^  (use-)?server .*\n)+", Servers)}
            """;

        static string Servers(Match members)
        {
            string member = members.Value.Split('\n').Last(static l => l.StartsWith("  server ", StringComparison.Ordinal));
            return string.Concat(
                new[] { ("a", "127.0.0.2"), ("b", "127.0.0.3") }.Select(s =>
                    Regex.Replace(member, @"server \S+ \S+:5432 track (\w+)/\S+", $"server {s.Item1} {s.Item2}:5432 track $1/{s.Item1}")
                    + "\n"
                )
            );
        }
    }

    public static async Task Run(string script, string setting = "", bool readPools = false)
    {
        ClusterTopology topology = Example.Topology with { PgBouncer = Example.Topology.PgBouncer with { ReadPools = readPools } };
        string proxy = Example.Text("haproxy/haproxy.cfg", topology),
            sockets = Directory.CreateTempSubdirectory("hapostgres-").FullName;
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(sockets, (UnixFileMode)0b111_111_111);
        string[] shared = ["--volume", $"{sockets}:/run/hapg"];
        Dictionary<string, string> files = Certificates.Files(topology);
        foreach (string name in new[] { "pgbouncer", "monitor", "replication", "rewind", "role_odoo" })
            files[$"/run/secrets/{name}_password"] = name;
        Dictionary<string, string> pool = new(files)
        {
            ["/etc/pgbouncer/pgbouncer.ini"] = $"{Example.Text("pgbouncer/pgbouncer.ini", topology)}\n{setting}\n",
            [PooledServer.PoolEntries] = PooledServer.EntriesOf(topology),
        };
        await using Companion pooler = await Companion.Start(
            $"hapostgres/pgbouncer:{ProductVersion.Text}",
            [.. shared, "--env", PooledServer.TotalOf(topology)],
            pool,
            "/usr/local/bin/entrypoint"
        );
        Dictionary<string, string> checks = new()
        {
            ["/run/secrets/ca.crt"] = files["/run/secrets/ca.crt"],
            ["/test/haproxy.cfg"] = $"""
                global
                {Regex.Match(proxy, "(?m)^  stats socket .*$").Value}
                {Regex.Match(proxy, "(?m)^  lua-load .*$").Value}
                defaults
                {RenderedProxy.Defaults.Replace("resolvers swarm", "", StringComparison.Ordinal)}
                backend primary
                  option httpchk
                {string.Join('\n', Regex.Matches(RenderedProxy.Backend("primary"), "(?m)^  http-check .*$"))}
                  server a 127.0.0.2:5432 check port 8008
                  server b 127.0.0.3:5432 check port 8008
                {(readPools ? ReadPools(proxy) : "")}

                """,
        };
        if (readPools)
            checks["/etc/haproxy/cancel.lua"] = Example.Text("haproxy/cancel.lua", topology);
        await using Companion judge = await Companion.Start(
            $"hapostgres/haproxy:{ProductVersion.Text}",
            ["--init", .. pooler.Options, .. shared],
            checks,
            "haproxy",
            "-f",
            "/test/haproxy.cfg",
            "-f",
            RenderedProxy.Scripts
        );
        files["/etc/hapostgres/post-bootstrap.sql"] = Example.Text("patroni/post-bootstrap.sql");
        try
        {
            (int code, string output) = await ToolImage.Run(
                $"hapostgres/patroni:{ProductVersion.Text}-pg17",
                Servers + script,
                files,
                [.. pooler.Options, .. shared, "--tmpfs", "/tmp:exec,mode=1777"]
            );
            Assert.True(code == 0 && output.Split('\n').Contains("done"), $"{output}{await pooler.Log()}{await judge.Log()}");
        }
        finally
        {
            Directory.Delete(sockets, recursive: true);
        }
    }
}
