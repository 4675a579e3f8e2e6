using System.Text.RegularExpressions;
using HAPostgres.Artifacts.Writing;
using YamlDotNet.RepresentationModel;

namespace HAPostgres.Images.Tests;

/// <summary>Every file is read by the program that it is for.</summary>
public class ToolTests
{
    private const string EtcdImage = $"hapostgres/etcd:{ProductVersion.Text}";
    private const string PatroniImage = $"hapostgres/patroni:{ProductVersion.Text}-pg17";
    private const string PgBouncerImage = $"hapostgres/pgbouncer:{ProductVersion.Text}";
    private const string HAProxyImage = $"hapostgres/haproxy:{ProductVersion.Text}";

    public static TheoryData<string> Manifests =>
        [
            File.ReadAllText(Path.Combine(Example.Root, "cluster.hapg.json")),
            """{ "name": "orders", "hosts": ["a", "b", "c"] }""",
            """{ "name": "old", "hosts": ["a", "b", "c"], "postgres": { "version": 15 }, "pgbouncer": { "poolMode": "transaction" } }""",
            """{ "name": "read", "hosts": ["a", "b", "c"], "pgbouncer": { "readPools": true }, "haproxy": { "replicasFallback": "none" } }""",
            """{ "name": "watched", "hosts": ["a", "b", "c"], "monitoring": { "enabled": true } }""",
            """{ "name": "alone", "hosts": ["a", "b", "c"], "monitoring": { "prometheus": "c" } }""",
            SharedManifests.StatusPages,
        ];

    [Theory]
    [MemberData(nameof(Manifests))]
    [InlineData(SharedManifests.Subnets)]
    public async Task Docker_takes_the_stack(string manifest)
    {
        (int has, string version) = await Tool.Run("docker", ["stack", "config", "--help"]);
        Assert.SkipWhen(
            has != 0 || !version.Contains("--compose-file", StringComparison.Ordinal),
            "This docker client has no 'stack config'."
        );
        string folder = Directory.CreateTempSubdirectory("hapostgres-").FullName;
        try
        {
            ArtifactWriter.Write(folder, ArtifactRenderer.Render(Example.Compile(manifest)));
            (int code, string output) = await Tool.Run(
                "docker",
                ["stack", "config", "--compose-file", Path.Combine(folder, "docker-compose.infra.yml")]
            );
            Assert.True(code == 0, output);
            Assert.DoesNotContain("gnoring", output, StringComparison.Ordinal);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    [Theory]
    [MemberData(nameof(Manifests))]
    public async Task HAProxy_takes_its_configuration_without_a_warning(string manifest)
    {
        ClusterTopology topology = Example.Compile(manifest);
        Dictionary<string, string> files = Certificates.Files(topology);
        files["/etc/haproxy/haproxy.cfg"] = Example.Text("haproxy/haproxy.cfg", topology);
        if (topology.PgBouncer.ReadPools)
            files["/etc/haproxy/cancel.lua"] = Example.Text("haproxy/cancel.lua", topology);
        files["/run/secrets/haproxy_stats_password"] = "secret";
        (int code, string output) = await ToolImage.Run(HAProxyImage, "haproxy -c -f /etc/haproxy/haproxy.cfg", files);
        Assert.True(code == 0, output);
        Assert.DoesNotContain("WARNING", output, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Manifests))]
    public async Task PgBouncer_starts_and_answers(string manifest)
    {
        ClusterTopology topology = Example.Compile(manifest);
        Dictionary<string, string> files = Certificates.Files(topology);
        files["/etc/pgbouncer/pgbouncer.ini"] = Example.Text("pgbouncer/pgbouncer.ini", topology);
        files["/run/secrets/pgbouncer_password"] = "secret";
        const string Script = """
            /usr/local/bin/entrypoint 2>&1 &
            for try in {1..600}; do /usr/local/bin/healthcheck 2>/dev/null && exit 0; sleep 0.1; done
            exit 1
            """;
        (int code, string output) = await ToolImage.Run(PgBouncerImage, Script, files);
        Assert.True(code == 0, output);
        Assert.DoesNotContain("WARNING", output, StringComparison.Ordinal);
        Assert.DoesNotContain("ERROR", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_metrics_service_reports_disks_certificates_and_objectives_and_exits_on_SIGTERM()
    {
        ClusterTopology topology = Example.Compile(
            """
            {
              "name": "orders", "hosts": ["a", "b", "c"], "monitoring": { "enabled": true },
              "postgres": { "roles": ["app", { "name": "guest", "validUntil": "2040-01-01" }] }
            }
            """
        );
        Dictionary<string, string> files = Certificates.Files(topology);
        files["/run/secrets/internal-client.crt"] = files["/run/secrets/internal-client.crt"].TrimEnd();
        files["/etc/hapostgres/metrics.cfg"] = Example.Text("monitoring/metrics.cfg", topology);
        files["/etc/hapostgres/cluster.prom"] = Example.Text("monitoring/cluster.prom", topology);
        files["/run/secrets/monitor_password"] = "secret";
        const string Script = """
            /usr/local/bin/entrypoint >/tmp/log 2>&1 &
            for try in {1..600}; do /usr/local/bin/healthcheck 2>/dev/null && [[ -e /tmp/host.prom ]] && break; sleep 0.1; done
            perl -MIO::Socket::UNIX -e '
              $proxy = IO::Socket::UNIX->new("/run/hapg/metrics.sock") or die `cat /tmp/log`;
              print $proxy "GET /metrics/host HTTP/1.0\r\n\r\n";
              print <$proxy>'
            kill $!
            timeout 30 tail --pid $! --follow /dev/null || { echo 'The service did not exit after SIGTERM.'; exit 1; }
            """;
        (int code, string output) = await ToolImage.Run(
            $"hapostgres/metrics:{ProductVersion.Text}",
            Script,
            files,
            ["--env=HAPG_MONITOR=hapostgres", "--env=HAPG_POOLER=pgbouncer"]
        );
        Assert.True(code == 0, output);
        Assert.StartsWith("HTTP/1.0 200", output, StringComparison.Ordinal);
        string[] series = [.. output.Split('\n').Where(static l => l.StartsWith("hapostgres_", StringComparison.Ordinal))];
        Assert.Single(series, static s => s.StartsWith("hapostgres_host_time_seconds ", StringComparison.Ordinal));
        Assert.All(series, static s => Assert.Matches(@"^[a-z_]+(\{[a-z]+=""[^""]+""\})? [1-9]\d*$|_may_lose 0$", s));
        Assert.Equal(
            topology.Secrets.Where(static s => s.Kind == SecretKind.Certificate).Select(static s => s.Target).Order(),
            series
                .Select(static s => s.Split("certificate=\""))
                .Where(static s => s.Length > 1)
                .Select(static s => s[1].Split('"')[0] + ".crt")
                .Order()
        );
        Assert.Contains("hapostgres_password_expiration_time_seconds{role=\"guest\"} 2208988800", series);
        Assert.Contains($"hapostgres_failover_limit_seconds {RecoveryEstimate.Of(topology).HostLost.Seconds}", series);
        Assert.Contains(series, static s => s.StartsWith("hapostgres_disk_free_bytes{disk=\"docker\"}", StringComparison.Ordinal));
    }

    /// <summary>No server is there, so what is passed on is answered with 503.</summary>
    [Fact]
    public async Task The_status_page_passes_queries_and_silences_on_and_nothing_else_that_changes_something()
    {
        ClusterTopology topology = Example.Compile(SharedManifests.StatusPages);
        Dictionary<string, string> files = Certificates.Files(topology);
        files["/etc/haproxy/haproxy.cfg"] = Example
            .Text("haproxy/haproxy.cfg", topology)
            .Replace(" ssl crt /run/secrets/haproxy.crt alpn h2,http/1.1", "", StringComparison.Ordinal);
        files["/run/secrets/haproxy_stats_password"] = "secret";
        const string Script = """
            entrypoint >/tmp/log 2>&1 &
            for try in {1..600}; do healthcheck 2>/dev/null && break; sleep 0.1; done
            login=$'Authorization: Basic YWRtaW46c2VjcmV0\r\n'
            ask() { # METHOD PATH HEADER
              exec 3<>/dev/tcp/127.0.0.1/7000
              printf '%s %s HTTP/1.0\r\nContent-Length: 0\r\n%s\r\n' "$1" "$2" "$3" >&3
              read -r _ status _ <&3
              echo "$status $1 $2"
            }
            ask GET /prometheus/graph ""
            ask POST /alertmanager/api/v2/silences ""
            ask GET /prometheus/graph "$login"
            ask POST /prometheus/api/v1/query "$login"
            ask POST /alertmanager/api/v2/silences "$login"
            ask DELETE /alertmanager/api/v2/silence/1 "$login"
            ask POST /prometheus/-/quit "$login"
            ask POST /alertmanager/-/reload "$login"
            ask POST /alertmanager/api/v2/alerts "$login"
            ask POST /cluster "$login"
            ask GET /grafana/ ""
            ask POST /grafana/api/ds/query "$login"
            ask POST /grafana/api/datasources "$login"
            ask GET /status/events ""
            ask GET /status "$login"
            ask GET /status/events "$login"
            ask POST /status/ "$login"
            """;
        (int code, string output) = await ToolImage.Run(HAProxyImage, Script, files);
        Assert.True(code == 0, output);
        Assert.Equal(
            [
                "401 GET /prometheus/graph",
                "401 POST /alertmanager/api/v2/silences",
                "503 GET /prometheus/graph",
                "503 POST /prometheus/api/v1/query",
                "503 POST /alertmanager/api/v2/silences",
                "503 DELETE /alertmanager/api/v2/silence/1",
                "403 POST /prometheus/-/quit",
                "403 POST /alertmanager/-/reload",
                "403 POST /alertmanager/api/v2/alerts",
                "403 POST /cluster",
                "401 GET /grafana/",
                "503 POST /grafana/api/ds/query",
                "403 POST /grafana/api/datasources",
                "401 GET /status/events",
                "302 GET /status",
                "503 GET /status/events",
                "403 POST /status/",
            ],
            output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
        );
    }

    /// <summary>With no network, so no target answers: an alert fires, and Alertmanager has it.</summary>
    [LongFact]
    public async Task Prometheus_of_the_stack_takes_its_files_and_tells_alertmanager_for_whoever_logs_in()
    {
        ClusterTopology topology = Example.Compile(
            """{ "name": "orders", "hosts": ["a", "b", "c"], "monitoring": { "prometheus": "c" } }"""
        );
        Dictionary<string, string> files = Certificates.Files(topology);
        files["/etc/prometheus/prometheus.yml"] = Example
            .Text("monitoring/prometheus.yml", topology)
            .Replace("15s", "1s", StringComparison.Ordinal);
        files["/etc/prometheus/rules.yml"] = Regex.Replace(Example.Text("monitoring/rules.yml", topology), "for: .*", "for: 0s");
        files["/etc/prometheus/alertmanager.yml"] = Example.Text("monitoring/alertmanager.example.yml", topology);
        files["/run/secrets/prometheus_password"] = "se\\cr\"et";
        const string Script = """
            entrypoint >/tmp/log 2>&1 &
            for try in {1..300}; do healthcheck 2>/dev/null && break; sleep 0.1; done
            for try in {1..300}; do (($(amtool alert query ProxyNotSeen 2>/dev/null | grep -c ^Proxy) == 3)) && echo told && break; sleep 0.1; done
            curl -s -o /dev/null -w '%{http_code}\n' --cacert /run/secrets/ca.crt https://localhost:9090/prometheus/api/v1/alerts
            curl -s -o /dev/null -w '%{http_code}\n' --cacert /run/secrets/ca.crt https://localhost:9093/alertmanager/api/v2/alerts
            amtool silence add alertname=ProxyNotSeen --author=test --comment=test >/dev/null
            kill %1 && wait %1
            ls /var/lib/prometheus/data/alerts
            grep --invert-match -e 'Received an OS signal' -e 'Experimental receiver name in metrics enabled' /tmp/log || true
            """;
        (int code, string output) = await ToolImage.Run(
            $"hapostgres/prometheus:{ProductVersion.Text}",
            Script,
            files,
            [
                "--read-only",
                "--tmpfs=/tmp",
                "--tmpfs=/var/lib/prometheus:uid=999",
                "--env=HAPG_USER=admin",
                "--env=HAPG_URL=https://c:7000",
                "--env=HAPG_RETENTION=86400s",
                "--env=HAPG_MAX_SIZE=536870912B",
            ]
        );
        Assert.Equal(0, code);
        // Each proxy has an alert, both servers require the login, and the silence is saved at shutdown.
        Assert.True(output == "told\n401\n401\nnflog\nsilences\n", output);
    }

    /// <summary>Every tag that the version's Patroni has, and slots of both kinds.</summary>
    [Theory]
    [LongData(15, """{ "host": "b", "noFailover": true, "noSync": true }""")]
    [InlineData(17, """{ "host": "b", "failoverPriority": 3, "noSync": true }""")]
    [LongData(18, """{ "host": "b", "failoverPriority": 3, "syncPriority": 2 }""")]
    public async Task Patroni_finds_nothing_wrong_with_the_configuration_of_any_member(int version, string member)
    {
        ClusterTopology topology = Example.Compile(
            $$"""
            {
              "name": "orders", "hosts": ["a", "b", "c", "d"],
              "postgres": { "version": {{version}}, "parameters": { "wal_level": "logical" } },
              "patroni": {
                "members": ["a", {{member}}, "c", { "host": "d", "noLoadBalance": true, "replicateFrom": "patroni-b" }],
                "synchronousModeStrict": true,
                "slots": ["archive", { "name": "debezium", "database": "app" }]
              }
            }
            """
        );
        Dictionary<string, string> files = Certificates.Files(topology);
        foreach (PatroniMember each in topology.Patroni.Members)
        {
            files[$"/etc/patroni/{each.Host}/10-bootstrap.yml"] = Example.Text("patroni/bootstrap.yml", topology);
            files[$"/etc/patroni/{each.Host}/20-member.yml"] = Example.Text($"patroni/members/{each.Host}.yml", topology);
        }
        foreach (string user in new[] { "superuser", "replication", "rewind", "restapi" })
            files[$"/run/secrets/{user}_password"] = "secret";
        // The validator asks whether etcd's addresses can be reached, so something has to listen there.
        const string Script = """
            python3 -c 'import socket, time; s = socket.create_server(("127.0.0.1", 2379), backlog=100); time.sleep(600)' &
            until (: </dev/tcp/127.0.0.1/2379) 2>/dev/null; do sleep 0.1; done
            for folder in /etc/patroni/[a-d]; do patroni --validate-config "$folder"; echo "read $folder"; done
            """;
        (int code, string output) = await ToolImage.Run(
            $"hapostgres/patroni:{ProductVersion.Text}-pg{version}",
            Script,
            files,
            [$"--add-host=etcd.{topology.Domain}:127.0.0.1"]
        );
        Assert.True(code == 0, output);
        IEnumerable<string> expected = topology.Patroni.Members.Select(static m => $"read /etc/patroni/{m.Host}");
        Assert.Equal(
            expected.Order(StringComparer.Ordinal),
            output
                .Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                .Distinct()
                .Order(StringComparer.Ordinal)
        );
        Assert.Contains("noloadbalance", files["/etc/patroni/d/20-member.yml"], StringComparison.Ordinal);
        Assert.Contains("debezium", files["/etc/patroni/d/10-bootstrap.yml"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Etcd_forms_a_cluster_from_the_stacks_settings()
    {
        ClusterTopology topology = Example.Topology with
        {
            Etcd = Example.Topology.Etcd with { Members = EquatableArray.Of(Example.Topology.Etcd.Members[0]) },
        };
        YamlMappingNode environment = (YamlMappingNode)Example.Stack(topology).At("services/etcd1/environment")!;
        const string Script = """
            /usr/local/bin/entrypoint >/tmp/log 2>&1 &
            for try in {1..600}; do
              if /usr/local/bin/healthcheck 2>/dev/null && /usr/local/bin/entrypoint etcdctl endpoint health; then exit 0; fi
              sleep 0.2
            done
            cat /tmp/log
            exit 1
            """;
        (int code, string output) = await ToolImage.Run(
            EtcdImage,
            Script,
            Certificates.Files(topology),
            [$"--add-host=etcd1.{topology.Domain}:127.0.0.1", .. environment.Children.Select(static e => $"--env={e.Key}={e.Value}")]
        );
        Assert.True(code == 0, output);
    }

    [Fact]
    public async Task PostgreSQL_runs_the_bootstrap_sql_and_logs_no_password()
    {
        Dictionary<string, string> files = new() { ["/etc/hapostgres/post-bootstrap.sql"] = Example.Text("patroni/post-bootstrap.sql") };
        foreach (string name in new[] { "pgbouncer", "monitor", "replication", "rewind", "role_odoo" })
            files[$"/run/secrets/{name}_password"] = $"topsecret'{name}";
        const string Script = """
            set -e
            initdb -N --pgdata=/tmp/data --auth=trust --username=postgres >/dev/null
            pg_ctl --pgdata=/tmp/data --log=/tmp/log --wait start >/dev/null \
              -o "-c listen_addresses= -c unix_socket_directories=/tmp -c log_statement=all -c log_min_duration_statement=0"
            /usr/local/bin/post-bootstrap "host=/tmp user=postgres dbname=postgres"
            ask() { psql -XAt -h /tmp -U "$1" -d "$2" -c "$3"; }
            ask pgbouncer postgres "SELECT left(verifier, 13) FROM pgbouncer.user_lookup('odoo')"
            ask pgbouncer postgres "SELECT 'superuser: ' || count(*) FROM pgbouncer.user_lookup('postgres')"
            ask odoo odoo "SELECT current_database()"
            ask hapostgres odoo "SELECT 1" 2>&1 || true
            ask odoo postgres "SELECT * FROM pgbouncer.user_lookup('odoo')" 2>&1 || true
            grep -c topsecret /tmp/log || true
            """;
        (int code, string output) = await ToolImage.Run(PatroniImage, Script, files);
        Assert.True(code == 0, output);
        string[] lines = output.TrimEnd().Split('\n');
        Assert.Equal(["SCRAM-SHA-256", "superuser: 0", "odoo"], lines[..3]);
        Assert.Contains("permission denied for database \"odoo\"", output, StringComparison.Ordinal);
        Assert.Contains("permission denied for schema pgbouncer", output, StringComparison.Ordinal);
        Assert.Contains("0", lines);
    }

    /// <summary>build/test.sh checks the scripts that are not rendered from a template.</summary>
    [Fact]
    public async Task Shellcheck_finds_nothing()
    {
        string[] folders = ["images", "templates"];
        IEnumerable<string> files = folders.SelectMany(static f =>
            Directory.EnumerateFiles($"{Example.Root}/{f}", "*.sh", SearchOption.AllDirectories)
        );
        var scripts = Example.Artifacts.Where(static a => a.Executable && Path.GetExtension(a.RelativePath) == ".sh");
        foreach (Artifact script in scripts.ExceptBy(files.Select(File.ReadAllText), a => a.Text))
        {
            (int code, string output) = await Tool.Run("shellcheck", ["--shell=bash", "-"], script.Text);
            Assert.SkipWhen(code == -1, "shellcheck is not installed: build/packages.sh shellcheck");
            Assert.True(code == 0, $"{script.RelativePath}\n{output}");
        }
    }
}
